import HistoryFormats

/// How an operation completed.
enum CallOutcome: UInt8, Hashable, Sendable {
  /// `:ok`.
  case returned
  /// A compare-and-set returned that the register held another value.
  case foundOther
  /// `:fail`: it had no effect.
  case failed
  /// `:info`, or no completion: it may take effect at any later time, or never.
  case indeterminate

  var isReturned: Bool { self == .returned || self == .foundOther }
}

/// An invocation together with its completion.
struct RecordedCall: Hashable, Sendable {
  var process: Int64
  /// The values of the invocation and the completion.
  var argument: JepsenTerm
  var result = JepsenTerm.none
  /// The text id of `:key`.
  var key: Int32?
  /// An index into `GeneralHistory.functions`.
  var function: Int32
  var invokeLine: Int32
  /// 0 without a completion.
  var endLine: Int32 = 0
  /// Positions in the history; `to` is set only if the call returned.
  var from: Int32
  var to: Int32?
  var outcome = CallOutcome.indeterminate
  /// Whether its invocation or its completion has `:final? true`.
  var isFinal = false

  var site: CallSite {
    CallSite(
      process: process, invoked: Int(invokeLine), completed: endLine == 0 ? nil : Int(endLine))
  }
}

/// A function that a history uses.
struct UsedFunction: Hashable, Sendable {
  /// Without the colon, after renaming.
  var name: String
  var firstLine: Int
}

/// A map that needs no hashing for small keys, as process numbers and Jepsen's keys are.
struct SmallKeyMap {
  private static let denseLimit: Int64 = 1 << 20

  private var dense: [Int32?] = []
  private var sparse: [Int64: Int32] = [:]

  subscript(key: Int64) -> Int32? {
    get {
      guard key >= 0, key < Self.denseLimit else { return sparse[key] }
      return key < dense.count ? dense[Int(key)] : nil
    }
    set {
      guard key >= 0, key < Self.denseLimit else {
        sparse[key] = newValue
        return
      }
      while dense.count <= key { dense.append(nil) }
      dense[Int(key)] = newValue
    }
  }
}

/// Pairs each invocation of a client with its completion.
struct CallPairing {
  private static let retired: Int32 = -1

  private(set) var calls: [RecordedCall] = []
  private(set) var functions: [UsedFunction] = []
  private let terms: JepsenTerms
  private let renamed: [String: String]
  private let isOldLog: Bool
  /// By process: the index of its open call.
  private var open = SmallKeyMap()
  private var functionsByID = SmallKeyMap()
  private var functionsByName: [String: Int32] = [:]

  init(terms: JepsenTerms, renamed: [String: String], isOldLog: Bool, capacity: Int) {
    self.terms = terms
    self.renamed = renamed
    self.isOldLog = isOldLog
    calls.reserveCapacity(capacity)
  }

  /// Adds the next entry, whose position is between `earliest` and `latest`.
  mutating func add(
    _ entry: JepsenEntry, of process: Int64, earliest: Int32, latest: Int32
  ) throws(GeneralHistoryError) {
    let line = Int(entry.line)
    let pending = open[process]
    if pending == Self.retired { throw GeneralHistoryError(line: line, .retired(process: process)) }
    let function = functionIndex(of: entry)
    if entry.type == .invoke {
      guard pending == nil else {
        throw GeneralHistoryError(line: line, .invokeWhileOpen(process: process))
      }
      open[process] = Int32(calls.count)
      calls.append(
        RecordedCall(
          process: process, argument: entry.value, key: entry.key, function: function,
          invokeLine: entry.line, from: earliest, isFinal: entry.isFinal))
      return
    }
    guard let pending, calls[Int(pending)].function == function else {
      throw GeneralHistoryError(
        line: line, .endWithoutInvoke(process: process, function: name(of: function)))
    }
    var call = calls[Int(pending)]
    call.outcome = outcome(of: entry, function: function)
    guard !call.outcome.isReturned || entry.key == nil || call.key == nil || entry.key == call.key
    else {
      throw GeneralHistoryError(
        line: line, .otherArguments(process: process, function: name(of: function)))
    }
    call.result = entry.value
    call.endLine = entry.line
    if entry.isFinal { call.isFinal = true }
    if call.outcome.isReturned { call.to = latest }
    calls[Int(pending)] = call
    open[process] = entry.type == .info ? Self.retired : nil
  }

  private func name(of function: Int32) -> String { functions[Int(function)].name }

  private mutating func functionIndex(of entry: JepsenEntry) -> Int32 {
    if let index = functionsByID[Int64(entry.function)] { return index }
    let written = terms.text(entry.function)
    let name = renamed[written] ?? written
    let index = functionsByName[name] ?? Int32(functions.count)
    if index == functions.count {
      functionsByName[name] = index
      functions.append(UsedFunction(name: name, firstLine: Int(entry.line)))
    }
    functionsByID[Int64(entry.function)] = index
    return index
  }

  /// In the logs of Jepsen's first etcd tests, `:fail` also stands for a timeout and for a
  /// compare-and-set that found another value.
  private func outcome(of entry: JepsenEntry, function: Int32) -> CallOutcome {
    if entry.type == .ok { return .returned }
    if entry.type == .info { return .indeterminate }
    guard isOldLog else { return .failed }
    if case .text(let id) = entry.value {
      return terms.text(id) == ":timed-out" ? .indeterminate : .failed
    }
    return entry.error == nil && name(of: function) == "cas" ? .foundOther : .failed
  }
}
