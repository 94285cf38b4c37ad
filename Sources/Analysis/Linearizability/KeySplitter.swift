import HistoryFormats

/// The operations on one key, or on the only object. Their numbers index the history's calls.
struct KeyHistory<Operation: Sendable>: Sendable {
  /// Nil if the history has no keys.
  var name: String?
  /// Those that returned or may have had an effect.
  var operations: [ConcurrentOperation<Operation>] = []
  /// Those that ended with `:fail`, as they were invoked.
  var failed: [ConcurrentOperation<Operation>] = []
}

/// Converts the calls of a history to the operations of a model, key by key.
struct KeySplitter {
  /// A call without its key.
  private struct Unwrapped {
    var key: JepsenTerm?
    var argument: JepsenTerm
    var result: JepsenTerm
  }

  var coder: ValueCoder
  private let history: GeneralHistory
  private let name: ModelName
  private let functions: [RecordedFunction]
  private let layout: KeyLayout
  /// Whether pairs are read as keys and values, although the user did not say that they are.
  let hasGuessedKeys: Bool
  private let nilMatchesAny: Bool
  /// Whether the result of a dequeue can be a keyword, as opposed to a status such as `:empty`.
  private var enqueuesKeywords = false

  /// Throws if the model lacks a function of the history, or its keys are ambiguous.
  init(
    _ history: GeneralHistory, model name: ModelName, options: GeneralOptions
  ) throws(GeneralHistoryError) {
    var functions: [RecordedFunction] = []
    for used in history.functions {
      guard name.functions.contains(used.name), let function = RecordedFunction(rawValue: used.name)
      else {
        throw GeneralHistoryError(line: used.firstLine, .unknownFunction(used.name, model: name))
      }
      functions.append(function)
    }
    layout = try KeyLayout(of: history, functions: functions, mode: options.keys)
    hasGuessedKeys = layout == .tuple && options.keys != .independent
    self.history = history
    self.name = name
    self.functions = functions
    nilMatchesAny = options.nilMatchesAny
    coder = ValueCoder(terms: history.terms, allowsVectors: options.keys != .auto)
    if name == .register || name == .casRegister || name == .fifo { surveyArguments() }
  }

  private mutating func surveyArguments() {
    let terms = history.terms
    for call in history.calls {
      let value = layout == .tuple ? terms.halves(of: call.argument)?.1 : call.argument
      guard let value else { continue }
      switch functions[Int(call.function)] {
      case .write: if value == JepsenTerm.none { coder.storesNil = true }
      case .cas:
        guard let (from, to) = terms.halves(of: value) else { continue }
        if from == JepsenTerm.none || to == JepsenTerm.none { coder.storesNil = true }
      case .enqueue: if isKeyword(value) { enqueuesKeywords = true }
      default: break
      }
    }
  }

  /// The keys in the order of their first use.
  mutating func split<M: CallDecoder>(
    for model: M
  ) throws(GeneralHistoryError) -> [KeyHistory<M.Operation>] {
    var keys: [KeyHistory<M.Operation>] = []
    var indices = SmallKeyMap()
    if layout == .single {
      keys.append(KeyHistory(name: nil))
      keys[0].operations.reserveCapacity(history.calls.count)
    }
    let calls = history.calls
    for (number, call) in calls.enumerated() {
      let function = functions[Int(call.function)]
      guard let parts = try unwrap(call, function) else { continue }
      var index = 0
      if let key = parts.key {
        let code = coder.code(ofKey: key)
        index = indices[code].map { Int($0) } ?? keys.count
        if index == keys.count {
          indices[code] = Int32(index)
          keys.append(KeyHistory(name: keyName(key)))
        }
      }
      let operation = try self.operation(call, function, parts, key: keys[index].name, model)
      let from = Int64(call.from)
      if let to = call.to {
        if nilMatchesAny, model.isReadOfNil(operation) { continue }
        keys[index].operations.append(
          ConcurrentOperation(number: number, operation, from: from, to: Int64(to)))
      } else if let unfinished = model.unfinished(operation) {
        let open = ConcurrentOperation(number: number, unfinished, from: from, to: nil)
        if call.outcome == .failed {
          keys[index].failed.append(open)
        } else {
          keys[index].operations.append(open)
        }
      }
    }
    return keys
  }

  /// Nil for a call that had no effect and whose key only its result would have named.
  private func unwrap(
    _ call: RecordedCall, _ function: RecordedFunction
  ) throws(GeneralHistoryError) -> Unwrapped? {
    guard layout == .tuple else {
      let key: JepsenTerm? = layout == .field ? call.key.map { JepsenTerm.text($0) } : nil
      return Unwrapped(key: key, argument: call.argument, result: call.result)
    }
    let terms = history.terms
    let completed = terms.halves(of: call.result)
    var invoked = terms.halves(of: call.argument)
    if call.argument == JepsenTerm.none, function == .read || function == .get {
      guard call.outcome.isReturned else { return nil }
      invoked = completed
    }
    guard let (key, argument) = invoked else {
      throw GeneralHistoryError(
        line: Int(call.invokeLine),
        .notTuple(terms.edn(call.argument), function: function.rawValue))
    }
    guard call.outcome.isReturned, call.result != JepsenTerm.none, !function.isLock else {
      return Unwrapped(key: key, argument: argument, result: completed?.1 ?? JepsenTerm.none)
    }
    guard let completed else {
      throw GeneralHistoryError(
        line: Int(call.endLine), .notTuple(terms.edn(call.result), function: function.rawValue))
    }
    guard terms.areEqual(completed.0, key) else { throw otherArguments(call, function) }
    return Unwrapped(key: key, argument: argument, result: completed.1)
  }

  private mutating func operation<M: CallDecoder>(
    _ call: RecordedCall, _ function: RecordedFunction, _ parts: Unwrapped, key: String?, _ model: M
  ) throws(GeneralHistoryError) -> M.Operation {
    let isReturned = call.outcome.isReturned
    // Also if it is indeterminate: the model would let it take only one value.
    if function == .dequeue, call.outcome != .failed,
      history.terms.elements(of: parts.result) != nil
    {
      throw GeneralHistoryError(line: Int(call.endLine), .batchDequeue)
    }
    let term = function.hasResult ? parts.result : parts.argument
    let value: CallValue?
    if function.hasResult, !isReturned {
      value = CallValue.none
    } else if function == .read, name == .set {
      value = coder.list(term)
    } else if function == .read, name == .setFull {
      value = term == JepsenTerm.none ? .list([]) : coder.list(term)
    } else if name == .counter, term != JepsenTerm.none {
      value = history.terms.counterValue(term).map { .integer($0) }
    } else if function == .dequeue, !enqueuesKeywords, isKeyword(term) {
      value = nil
    } else {
      value = coder.value(term, of: function)
    }
    guard let value,
      let operation = model.operation(
        RecordedWords(
          function: function, process: call.process, key: key, value: value, outcome: call.outcome))
    else {
      throw GeneralHistoryError(
        line: Int(function.hasResult ? call.endLine : call.invokeLine),
        .unfitValue(history.terms.edn(term), function: function.rawValue))
    }
    // Some clients record an argument only in the invocation.
    if isReturned, !function.hasResult, !function.isLock, parts.result != JepsenTerm.none,
      !history.terms.areEqual(parts.argument, parts.result)
    {
      throw otherArguments(call, function)
    }
    return operation
  }

  private func otherArguments(
    _ call: RecordedCall, _ function: RecordedFunction
  ) -> GeneralHistoryError {
    GeneralHistoryError(
      line: Int(call.endLine), .otherArguments(process: call.process, function: function.rawValue))
  }

  private func isKeyword(_ term: JepsenTerm) -> Bool {
    guard case .text(let id) = term else { return false }
    return history.terms.text(id).utf8.first == UInt8(ascii: ":")
  }

  private func keyName(_ key: JepsenTerm) -> String {
    if case .text(let id) = key, let string = history.terms.string(id) { return string }
    return history.terms.edn(key)
  }
}
