import Environment
import Operations

/// What a queue's history enqueues, dequeues and drains, by value.
enum JepsenKey: Hashable, Sendable {
  case integer(Int64)
  case text(String)

  /// The value of an operation on a single message; nil for `nil`.
  init?(_ value: JepsenValue) {
    switch value {
    case .none: return nil
    case .integer(let number): self = .integer(number)
    case .pair(let first, let second): self = .text("[\(first) \(second)]")
    case .list(let list): self = .text("[" + list.map(String.init).joined(separator: " ") + "]")
    case .text(let text): self = .text(text)
    }
  }

  /// The key of an element's EDN.
  init(element: String) {
    let digits = element.hasSuffix("N") ? element.dropLast() : element[...]
    self = Int64(digits).map { .integer($0) } ?? .text(element)
  }

  /// The EDN.
  var text: String {
    switch self {
    case .integer(let number): String(number)
    case .text(let text): text
    }
  }

  /// Whether it is a vector, list, set or map, none of which can be enqueued.
  var isCollection: Bool {
    guard case .text(let text) = self else { return false }
    return text.hasBytePrefix("{") || JepsenValue.text(text).isBatch
  }
}

extension JepsenHistory {
  /// The value of `operation`, which is at `place`; nil for `nil`.
  @inline(always)
  func key(of operation: JepsenOperation.Plain, at place: Int) -> JepsenKey? {
    if let number = operation.integerValue { return .integer(number) }
    return operation.hasBoxedValue ? JepsenKey(operations[place].value) : nil
  }
}

extension JepsenValue {
  /// Whether it is a vector, list or set.
  package var isBatch: Bool {
    switch self {
    case .none, .integer: false
    case .list, .pair: true
    case .text(let text):
      text.hasBytePrefix("[") || text.hasBytePrefix("(") || text.hasBytePrefix("#{")
    }
  }

  /// The elements of a vector, list or set, except `nil`; nil for any other value.
  var elements: [JepsenKey]? {
    switch self {
    case .none, .integer: return nil
    case .list(let list): return list.map { .integer($0) }
    case .pair(let first, let second): return [.integer(first), .integer(second)]
    case .text(let text):
      guard isBatch, let forms = EDNText.elements(of: text) else { return nil }
      return forms.filter { $0 != "nil" }.map { JepsenKey(element: $0) }
    }
  }

  /// Whether a dequeue or drain that returns it took nothing.
  var isNilOrEmpty: Bool { self == .none || elements?.isEmpty == true }

  /// What a drain took; nil if the value is neither a collection nor a mere word.
  var drained: [JepsenKey]? {
    // The clients of some suites end a drain with a word such as `:exhausted`.
    if case .text(let text) = self, text.hasBytePrefix(":") { return [] }
    return self == .none ? [] : elements
  }
}

/// Gives every value of a history a message.
struct JepsenMessages: Sendable {
  /// By small value: the message, `absent` for none.
  private var dense: [UInt64] = []
  private let denseLimit: Int64
  /// Of values that are negative or large.
  private var numbers: [Int64: MessageID] = [:]
  private var texts: [String: MessageID] = [:]
  /// The values by client and sequence; 0 for those that are in `textNames`.
  private var names: [[Int64]] = []
  private var textNames: [MessageID: String] = [:]

  private static let absent = UInt64.max

  /// No messages; most values of a history of so many operations are expected to be below that.
  init(operations: Int) {
    denseLimit = Int64(operations)
    dense.reserveCapacity(operations)
  }

  /// The message of a value that is known.
  @inline(always)
  func message(_ key: JepsenKey) -> MessageID? {
    switch key {
    case .integer(let number):
      guard number >= 0, number < dense.count else { return numbers[number] }
      let message = dense[Int(number)]
      return message == Self.absent ? nil : MessageID(rawValue: message)
    case .text(let text): return texts[text]
    }
  }

  private mutating func learn(_ number: Int64, _ message: MessageID) {
    guard number >= 0, number < denseLimit else { return numbers[number] = message }
    if number >= dense.count {
      // Values usually count up, so grow in steps and not once for each.
      let count = Int(min(denseLimit, number + 4_096))
      dense.append(contentsOf: repeatElement(Self.absent, count: count - dense.count))
    }
    dense[Int(number)] = message.rawValue
  }

  /// A new message of `client` for a value, also if the value had one before. `isReceivable` makes
  /// it the one that `message(_:)` returns.
  mutating func add(_ key: JepsenKey, by client: ClientID, isReceivable: Bool = true) -> MessageID {
    let place = Int(client.rawValue)
    while names.count <= place { names.append([]) }
    let message = MessageID(client: client, sequence: UInt32(names[place].count))
    switch key {
    case .integer(let number):
      names[place].append(number)
      if isReceivable { learn(number, message) }
    case .text(let text):
      names[place].append(0)
      textNames[message] = text
      if isReceivable { texts[text] = message }
    }
    return message
  }

  /// The EDN of a message's value.
  func value(of message: MessageID) -> String? {
    guard message.client.rawValue < names.count else { return nil }
    let values = names[Int(message.client.rawValue)]
    guard message.sequence < values.count else { return nil }
    return textNames[message] ?? String(values[Int(message.sequence)])
  }
}
