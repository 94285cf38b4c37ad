import Environment

/// Decides about one text to which others are appended, without a search, as far as it can be told
/// from what was got which texts it is made of; one that is only put is a register.
struct StoreDecision {
  /// An append or a get.
  private struct Call {
    var text: [UInt8]
    var from: Int64
    var to: Int64
  }

  /// How many bytes are looked through at most to find which appends were seen.
  private static let searchedBytes = 1 << 26

  private let initial: [UInt8]
  private var appends: [Call] = []
  private var gets: [Call] = []
  private let operations: [ConcurrentOperation<KeyValueStore.Operation>]
  /// Whether nothing was put, and equal texts have equal bytes.
  private var isPlain = true

  init(_ operations: [ConcurrentOperation<KeyValueStore.Operation>], initial: String) {
    self.operations = operations
    self.initial = Array(initial.utf8)
    for operation in operations {
      let text: [UInt8]
      switch operation.operation {
      case .get(_, let got):
        text = Array(got.utf8)
        guard let to = operation.to else { continue }
        gets.append(Call(text: text, from: operation.from, to: to))
      case .append(_, let added):
        text = Array(added.utf8)
        appends.append(Call(text: text, from: operation.from, to: operation.to ?? .max))
      case .put(_, let put):
        text = Array(put.utf8)
        isPlain = false
      }
      if text.contains(where: { $0 >= 0x80 }) { isPlain = false }
    }
  }

  /// Whether operations have an order; nil if that takes a search.
  static func hasOrder(
    _ operations: [ConcurrentOperation<KeyValueStore.Operation>], initial: String
  ) -> Bool? {
    var (hasPut, hasAppend) = (false, false)
    for call in operations {
      switch call.operation {
      case .put: hasPut = true
      case .append: hasAppend = true
      case .get: break
      }
    }
    guard hasAppend else { return register(operations, initial: initial)?.hasOrder }
    return hasPut ? nil : StoreDecision(operations, initial: initial).hasOrderOfAppends
  }

  private var hasOrderOfAppends: Bool? {
    guard isPlain else { return nil }
    let appends = appends.sorted { $0.text.lexicographicallyPrecedes($1.text) }
    // Only if no text begins as another does it is clear which ones a longer text is made of.
    if appends.first?.text.isEmpty ?? false { return nil }
    for (one, next) in zip(appends, appends.dropFirst()) where next.text.starts(with: one.text) {
      return nil
    }
    let gets = gets.sorted { ($0.text.count, $0.from) < ($1.text.count, $1.from) }
    let longest = gets.last?.text ?? initial
    guard longest.starts(with: initial), gets.allSatisfy({ longest.starts(with: $0.text) }) else {
      return false
    }
    return hasOrder(appends, gets, longest)
  }

  /// The texts as values of a register; nil if something was appended.
  private static func register(
    _ operations: [ConcurrentOperation<KeyValueStore.Operation>], initial: String
  ) -> RegisterDecision? {
    var values: [String: Int64] = [initial: 0]
    func value(_ text: String) -> Int64 {
      let value = values[text] ?? Int64(values.count)
      values[text] = value
      return value
    }
    var calls: [RegisterDecision.Call] = []
    for operation in operations {
      switch operation.operation {
      case .append: return nil
      case .put(_, let text):
        calls.append(.init(access: .write(value(text)), from: operation.from, to: operation.to))
      case .get(_, let text):
        guard operation.to != nil else { continue }
        calls.append(.init(access: .read(value(text)), from: operation.from, to: operation.to))
      }
    }
    return RegisterDecision(calls, initial: 0)
  }

  private func hasOrder(_ appends: [Call], _ gets: [Call], _ longest: [UInt8]) -> Bool {
    var isIn = appends.map { _ in false }
    var (length, place) = (initial.count, 0)
    var reach = Int64.min
    while true {
      let before = reach
      while place < gets.count, gets[place].text.count == length {
        guard gets[place].to >= before else { return false }
        reach = max(reach, gets[place].from)
        place += 1
      }
      if length == longest.count { break }
      guard let next = Self.append(in: appends, at: longest[length...]), !isIn[next],
        appends[next].to >= reach
      else { return false }
      isIn[next] = true
      reach = max(reach, appends[next].from)
      length += appends[next].text.count
    }
    // Those that were got at no place between two texts are left, and those before the first.
    return place == gets.count
      && appends.indices.allSatisfy { isIn[$0] || appends[$0].to >= reach }
  }

  /// The only text with which the rest can begin.
  private static func append(in appends: [Call], at rest: ArraySlice<UInt8>) -> Int? {
    let low = appends.firstPlace { !rest.lexicographicallyPrecedes($0.text) }
    return low > 0 && rest.starts(with: appends[low - 1].text) ? low - 1 : nil
  }

  /// By operation, whether nobody has to think about it, since it never returned and no get shows
  /// that it happened.
  var isUnseen: [Bool] {
    let inDoubt = operations.count { $0.to == nil }
    let bytes = gets.reduce(0) { $0 + $1.text.count }
    let isTooMuch = bytes.multipliedReportingOverflow(by: inDoubt).partialValue > Self.searchedBytes
    let isASCII = gets.allSatisfy { $0.text.allSatisfy { $0 < 0x80 } }
    return operations.map { operation in
      guard operation.to == nil, isASCII, !isTooMuch else { return false }
      switch operation.operation {
      case .get: return true
      case .put(_, let text):
        return !gets.contains { $0.text.starts(with: text.utf8) }
      case .append(_, let text):
        let text = Array(text.utf8)
        return !text.isEmpty && !gets.contains { Self.contains($0.text, text) }
      }
    }
  }

  private static func contains(_ whole: [UInt8], _ part: [UInt8]) -> Bool {
    guard whole.count >= part.count else { return false }
    return (0...(whole.count - part.count)).contains { start in
      whole[start] == part[0] && whole[start...].starts(with: part)
    }
  }
}
