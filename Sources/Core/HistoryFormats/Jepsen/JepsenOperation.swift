/// One line of a Jepsen history: that a process began something, or how it ended.
///
/// It takes 48 bytes, and only what is rare in long histories (errors, lists, strings, functions
/// that are not known here) lies elsewhere, so that millions of them can be read and copied fast.
package struct JepsenOperation: Sendable {
  /// The fields that hold no reference. Passes over a history read only these, because copying a
  /// whole operation takes longer than their work.
  private(set) var plain: Plain
  private var rare: JepsenRarity?

  /// Whether it began or how it ended.
  package var type: JepsenType {
    get { plain.type }
    set { plain.type = newValue }
  }

  /// What was done.
  package var function: JepsenFunction { plain.function }

  /// Whether the file writes the value as a set, whose order means nothing.
  var hasSetValue: Bool {
    get { plain.hasSetValue }
    set { plain.hasSetValue = newValue }
  }

  /// An operation; `name` is that of another function than the known ones.
  package init(
    index: Int64? = nil, time: Int64? = nil, process: JepsenProcess, type: JepsenType,
    function: JepsenFunction, name: String? = nil, value: JepsenValue = .none,
    redelivered: Bool? = nil, error: String? = nil
  ) {
    plain = Plain(type: type, function: function)
    self.process = process
    self.index = index
    self.time = time
    self.value = value
    self.redelivered = redelivered
    if let error { self.error = error }
    if function == .other { rename(name ?? "") }
  }

  /// An operation without a name, an error or a boxed value.
  init(_ plain: Plain) {
    self.plain = plain
  }

  /// Its place in the history; nil where the file does not number its operations.
  package var index: Int64? {
    get { plain.index }
    set { plain.index = newValue }
  }

  /// Nanoseconds since the origin of the test; nil where the file has no times.
  package var time: Int64? {
    get { plain.time }
    set { plain.time = newValue }
  }

  /// Who did it.
  package var process: JepsenProcess {
    get { plain.process }
    set { plain.process = newValue }
  }

  /// What was done it with, or what came of it.
  package var value: JepsenValue {
    get {
      switch plain.content {
      case .none: .none
      case .integer: .integer(plain.number)
      case .rare: rare?.parts.value ?? .none
      }
    }
    set {
      switch newValue {
      case .none: plain.content = .none
      case .integer(let value): (plain.content, plain.number) = (.integer, value)
      default:
        plain.content = .rare
        change { $0.value = newValue }
      }
    }
  }

  /// For the end of a dequeue: whether the broker flagged the message; nil if that is not known.
  package var redelivered: Bool? {
    get { plain.redelivered }
    set { plain.redelivered = newValue }
  }

  /// The EDN of `:error`, for people; nil if there was none.
  package var error: String? {
    get { rare?.parts.error }
    set { change { $0.error = newValue } }
  }

  /// The keyword of the function, without its colon.
  package var functionName: String { function.name ?? rare?.parts.functionName ?? "" }

  /// Makes it an operation of the function with this name.
  package mutating func rename(_ name: String) {
    plain.function = JepsenFunction.named.first { $0.name == name } ?? .other
    if function == .other { change { $0.functionName = name } }
  }

  private mutating func change(_ body: (inout JepsenRarity.Parts) -> Void) {
    var parts = rare?.parts ?? JepsenRarity.Parts()
    body(&parts)
    rare = JepsenRarity(parts: parts)
  }
}

extension JepsenOperation: Hashable {
  /// Whether they are the same in all that a file says of them.
  package static func == (lhs: JepsenOperation, rhs: JepsenOperation) -> Bool {
    lhs.index == rhs.index && lhs.time == rhs.time && lhs.process == rhs.process
      && lhs.type == rhs.type && lhs.functionName == rhs.functionName && lhs.value == rhs.value
      && lhs.redelivered == rhs.redelivered && lhs.error == rhs.error
  }

  /// By what tells operations of one history apart.
  package func hash(into hasher: inout Hasher) {
    hasher.combine(index)
    hasher.combine(time)
    hasher.combine(process)
    hasher.combine(type)
    hasher.combine(function)
  }
}

/// What few operations of a history have.
private final class JepsenRarity: Sendable {
  struct Parts: Sendable {
    var functionName: String?
    var value = JepsenValue.none
    var error: String?
  }
  let parts: Parts

  init(parts: Parts) {
    self.parts = parts
  }
}
