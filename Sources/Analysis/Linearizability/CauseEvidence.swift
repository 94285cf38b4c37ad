/// Where a call is in its history file.
struct CallSite: Hashable, Sendable {
  var process: Int64
  /// The line of the invocation.
  var invoked: Int
  /// The line of the `:ok`, `:fail` or `:info`, if there is one.
  var completed: Int?

  /// `lines 3-4`, or `line 3`.
  var lines: String {
    guard let completed, completed != invoked else { return "line \(invoked)" }
    return "lines \(invoked)-\(completed)"
  }
}

/// The calls of a history, arranged around the operation that cannot be linearized.
///
/// A counterexample's window omits what often explains it: earlier calls, and calls that failed.
/// All lists are in invocation order, cover only the failing key, and exclude `unplaced`.
struct CauseEvidence<M: RecordedModel> {
  typealias Call = ConcurrentOperation<M.Operation>

  let model: M
  /// The operation that cannot be linearized.
  let unplaced: Call
  /// The possible states when it returned; empty if they are unknown.
  let states: [M.State]
  /// Calls invoked before it returned that succeeded or are indeterminate.
  let earlier: [Call]
  /// Calls invoked after it returned that succeeded or are indeterminate.
  let later: [Call]
  /// Calls invoked before it returned that ended with `:fail`.
  let failed: [Call]
  /// When it returned.
  let end: Int64
  private let site: (Int) -> CallSite

  /// `operations` are those that were checked, `failed` those that ended with `:fail`, and `site`
  /// locates either by its number.
  init(
    _ example: Counterexample<M>, of model: M, operations: [ConcurrentOperation<M.Operation>],
    failed: [ConcurrentOperation<M.Operation>], site: @escaping (Int) -> CallSite
  ) {
    let end = example.last.to ?? Int64.max
    let part = model.part(of: example.last.operation)
    let isRelevant = { (call: Call) -> Bool in
      call.number != example.last.number && model.part(of: call.operation) == part
    }
    self.model = model
    self.unplaced = example.last
    self.states = example.statesAtReturn
    self.earlier = operations.filter { $0.from <= end && isRelevant($0) }
    self.later = operations.filter { $0.from > end && isRelevant($0) }
    self.failed = failed.filter { $0.from <= end && isRelevant($0) }
    self.end = end
    self.site = site
  }

  /// Calls that completed before `unplaced` was invoked.
  var preceding: [Call] { earlier.filter { Self.precedes($0, unplaced) } }

  static func precedes(_ first: Call, _ second: Call) -> Bool {
    (first.to ?? Int64.max) < second.from
  }

  /// Whether a call had completed when `unplaced` returned.
  func isCompleted(_ call: Call) -> Bool { call.to.map { $0 <= end } ?? false }

  func process(of call: Call) -> Int64 { site(call.number).process }

  func lines(of call: Call) -> String { site(call.number).lines }

  /// `write 3 by process 1 on lines 3-4`.
  func name(of call: Call) -> String {
    let words: (operation: String, result: String) = model.words(for: call.operation)
    return "\(words.operation) by process \(process(of: call)) on \(lines(of: call))"
  }

  /// Says that a call failed, and what to change if the client cannot know that.
  func failure(_ subject: String, _ call: Call) -> String {
    "\(subject), \(name(of: call)), ended with :fail, which means that it had no effect. If it may "
      + "have taken effect, as after a timeout, the client must record :info."
  }

  /// Why no call can have produced `value`, or nil if one can. `noun` names such a call.
  func missingSource(of value: String, noun: String, where produces: (Call) -> Bool) -> String? {
    guard !earlier.contains(where: produces) else { return nil }
    let failures = failed.filter(produces)
    let next = later.first(where: produces)
    if let last = failures.last {
      let scope = next == nil ? "" : " up to then"
      return failures.count == 1
        ? failure("The only \(noun) of \(value)\(scope)", last)
        : "All \(failures.count) \(noun)s of \(value)\(scope) failed. " + failure("The last", last)
    }
    guard let next else { return "The history has no successful \(noun) of \(value)." }
    return "The first \(noun) of \(value), \(name(of: next)), was invoked only afterwards."
  }
}
