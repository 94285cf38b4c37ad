/// Converts the calls of a history to operations.
protocol CallDecoder {
  associatedtype Operation: Sendable

  /// The operation of a call; nil if its function cannot have that value.
  func operation(_ said: RecordedWords) -> Operation?

  /// The operation when its result is unknown; nil if it then has no effect.
  func unfinished(_ operation: Operation) -> Operation?

  /// The same model, spelling its values with `names`.
  func naming(_ names: ValueNames) -> Self

  /// Whether this is a register's read of nil, which Knossos accepts in every state.
  func isReadOfNil(_ operation: Operation) -> Bool
}

/// A model whose operations can be read from histories and described in counterexamples.
protocol RecordedModel: Model, CallDecoder {
  /// The operation and its result: `write 3`, `ok`.
  func words(for operation: Operation) -> (operation: String, result: String)

  /// The state: `7`, `held`.
  func words(for state: State) -> String

  /// Sentences that name the cause of a counterexample.
  func causes(of evidence: CauseEvidence<Self>) -> [String]

  /// An initially empty register, changed to start with the value that `operation` found.
  func startingWithValue(foundBy operation: Operation) -> Self?

  /// Something that the model allows but the user should know about.
  func warning(
    about operations: [ConcurrentOperation<Operation>], site: (Int) -> CallSite
  ) -> String?
}

extension CallDecoder {
  func naming(_ names: ValueNames) -> Self { self }

  func isReadOfNil(_ operation: Operation) -> Bool { false }
}

/// A decoder whose values may be codes, which it spells with its `names`.
protocol NamesValues: CallDecoder {
  var names: ValueNames { get set }
}

extension NamesValues {
  func naming(_ names: ValueNames) -> Self {
    var model = self
    model.names = names
    return model
  }
}

extension RecordedModel {
  func startingWithValue(foundBy operation: Operation) -> Self? { nil }

  func warning(
    about operations: [ConcurrentOperation<Operation>], site: (Int) -> CallSite
  ) -> String? { nil }
}

/// The functions of all models.
enum RecordedFunction: String, Hashable, Sendable {
  case read, write, cas, acquire, release, add, enqueue, dequeue, get, put, append

  /// Whether its value is a result, as opposed to an argument.
  var hasResult: Bool { self == .read || self == .get || self == .dequeue }

  var isLock: Bool { self == .acquire || self == .release }
}

/// An argument or result. Values other than integers appear as their codes; see `ValueNames`.
enum CallValue: Hashable, Sendable {
  case none
  case scalar(Int64)
  /// A value of a counter, which is never a code.
  case integer(Int128)
  case pair(Int64, Int64)
  case list([Int64])
  case text(String)
}

/// What a history says about a call.
struct RecordedWords {
  var function: RecordedFunction
  var process: Int64
  var key: String?
  /// The result if the function has one, otherwise the argument.
  var value: CallValue
  var outcome: CallOutcome

  var isReturned: Bool { outcome.isReturned }
}

extension Register: RecordedModel, NamesValues {
  func isReadOfNil(_ operation: Operation) -> Bool {
    guard case .read(let value) = operation else { return false }
    return value == nil || value == ValueNames.null
  }

  func startingWithValue(foundBy operation: Operation) -> Self? {
    guard initial == nil || initial == ValueNames.null else { return nil }
    guard case .read(let value) = operation, value != initial else { return nil }
    return Register(initial: value, names: names)
  }

  func operation(_ said: RecordedWords) -> Operation? {
    switch (said.function, said.value) {
    case (.read, _) where !said.isReturned: .read(nil)
    case (.read, .scalar(let value)): .read(value)
    case (.read, .none): .read(nil)
    case (.write, .scalar(let value)): .write(value)
    default: nil
    }
  }

  func words(for operation: Operation) -> (operation: String, result: String) {
    switch operation {
    case .read(let value): ("read", words(for: value))
    case .write(let value): ("write \(names.text(value))", "ok")
    }
  }

  func words(for state: Int64?) -> String { state.map { names.text($0) } ?? "nil" }
}

extension CASRegister: RecordedModel, NamesValues {
  func isReadOfNil(_ operation: Operation) -> Bool {
    guard case .read(let value) = operation else { return false }
    return value == nil || value == ValueNames.null
  }

  func startingWithValue(foundBy operation: Operation) -> Self? {
    guard initial == nil || initial == ValueNames.null else { return nil }
    var model = self
    switch operation {
    case .read(let value): model.initial = value
    case .compareAndSet(let from, _, _): model.initial = from
    default: return nil
    }
    return model.initial == initial ? nil : model
  }

  func operation(_ said: RecordedWords) -> Operation? {
    if said.function == .cas {
      guard case .pair(let from, let to) = said.value else { return nil }
      let succeeded: Bool? = said.isReturned ? said.outcome == .returned : nil
      return .compareAndSet(from: from, to: to, succeeded: succeeded)
    }
    return switch Register().operation(said) {
    case .read(let value)?: .read(value)
    case .write(let value)?: .write(value)
    case nil: nil
    }
  }

  func words(for operation: Operation) -> (operation: String, result: String) {
    switch operation {
    case .read(let value): ("read", words(for: value))
    case .write(let value): ("write \(names.text(value))", "ok")
    case .compareAndSet(let from, let to, let succeeded):
      (
        "cas \(names.text(from)) \(names.text(to))",
        succeeded == false ? "found another value" : "ok"
      )
    }
  }

  func words(for state: Int64?) -> String { state.map { names.text($0) } ?? "nil" }
}

extension Lock: RecordedModel {
  func warning(
    about operations: [ConcurrentOperation<Operation>], site: (Int) -> CallSite
  ) -> String? {
    UnheldReleases.warning(in: operations, isHeldInitially: initial, site: site)
  }

  /// Values say at most who it was.
  func operation(_ said: RecordedWords) -> Operation? {
    said.function == .acquire ? .acquire : .release
  }

  func words(for operation: Operation) -> (operation: String, result: String) {
    (operation == .acquire ? "acquire" : "release", "ok")
  }

  func words(for state: Bool) -> String { state ? "held" : "free" }
}

extension NumberSet: RecordedModel, NamesValues {
  /// A read that returns a number twice is right in no state.
  func operation(_ said: RecordedWords) -> Operation? {
    switch (said.function, said.value) {
    case (.read, _) where !said.isReturned: .read([])
    case (.read, .list(let numbers)): .read(numbers.sorted())
    case (.add, .scalar(let number)): .add(number)
    default: nil
    }
  }

  func words(for operation: Operation) -> (operation: String, result: String) {
    switch operation {
    case .add(let number): ("add \(names.text(number))", "ok")
    case .remove(let number, let wasIn):
      ("remove \(names.text(number))", wasIn == false ? "was not in" : "ok")
    case .contains(let number, let isIn): ("contains \(names.text(number))", "\(isIn)")
    case .read(let numbers): ("read", words(for: numbers))
    }
  }

  func words(for state: [Int64]) -> String { "{" + state.words(names) + "}" }
}

extension FIFO: RecordedModel, NamesValues {
  func operation(_ said: RecordedWords) -> Operation? {
    switch (said.function, said.value) {
    case (.dequeue, _) where !said.isReturned: .lostDequeue
    case (.dequeue, .scalar(let number)): .dequeue(number)
    case (.dequeue, .none): .dequeue(nil)
    case (.enqueue, .scalar(let number)): .enqueue(number)
    default: nil
    }
  }

  func words(for operation: Operation) -> (operation: String, result: String) {
    switch operation {
    case .enqueue(let number): ("enqueue \(names.text(number))", "ok")
    case .dequeue(let number): ("dequeue", number.map { names.text($0) } ?? "empty")
    case .lostDequeue: ("dequeue", "unknown")
    }
  }

  func words(for state: [Int64]) -> String { "[" + state.words(names) + "]" }
}

extension KeyValueStore: RecordedModel {
  /// A get that returned nothing found the empty text.
  func operation(_ said: RecordedWords) -> Operation? {
    let key = said.key ?? ""
    switch (said.function, said.value) {
    case (.get, _) where !said.isReturned: return .get(key: key, "")
    case (.get, .none): return .get(key: key, "")
    case (.get, .text(let text)): return .get(key: key, text)
    case (.put, .text(let text)): return .put(key: key, text)
    case (.append, .text(let text)): return .append(key: key, text)
    default: return nil
    }
  }

  func words(for operation: Operation) -> (operation: String, result: String) {
    switch operation {
    case .get(let key, let text): ("get \(key)", words(for: text))
    case .put(let key, let text): ("put \(key) \(words(for: text))", "ok")
    case .append(let key, let text): ("append \(key) \(words(for: text))", "ok")
    }
  }

  /// The end of a long text says more than its beginning.
  func words(for state: String) -> String {
    let end = state.suffix(60)
    return end.count == state.count ? "\"\(state)\"" : "\"…\(end)\" (\(state.count) characters)"
  }
}

extension [Int64] {
  /// The numbers, or how many there are and some of them.
  fileprivate func words(_ names: ValueNames) -> String {
    let shown = prefix(20).map { names.text($0) }.joined(separator: " ")
    return count > 20 ? "\(shown) … (\(count) numbers)" : shown
  }
}
