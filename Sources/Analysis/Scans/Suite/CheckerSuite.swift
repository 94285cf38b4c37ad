package import Checkers
package import Harness
package import Operations

/// Builds the record of a history, runs the checkers and collects what they find.
///
///     var suite = CheckerSuite(header: header, criteria: criteria)
///     _ = try reader.forEachBatch { suite.observe($0) }
///     let report = suite.conclude()
///
/// What that means for a run is said by `HistoryJudge`.
package struct CheckerSuite: Sendable {
  /// The built-in checkers, then those that this program adds.
  package static var all: [any CheckerIdentity.Type] { builtIn + Extensions.installed.checkers }

  /// In the order in which their findings are shown.
  package static let builtIn: [any CheckerIdentity.Type] = [
    Ledger.self, EventualDrain.self, LinearizableQueueChecker.self, ConfirmProtocol.self,
    DeliveryProtocol.self, Prefetch.self, Availability.self, LogPatterns.self, Redelivery.self,
    ReplicaAgreement.self, Promotion.self, Orphans.self, SingleActive.self, QueueLifecycle.self,
    ClusterRecovery.self, ProgressChecker.self, StreamChecker.self, RoutingChecker.self,
    StateMachineSafety.self, DiskSpace.self, InternalErrors.self, QueueLimits.self,
    DeadLetterOrder.self, PriorityOrder.self, FinalRemoval.self, BehaviourCounts.self,
  ]

  /// The names of all checkers, as on the command line.
  package static var names: [String] { all.map { $0.name } }

  private enum Running: Sendable {
    case rule(any RecordChecker.Type)
    /// An added checker, or one whose clients have their own kind of event.
    case reader(any Checker)
    case failed(any CheckerIdentity.Type, CheckerFailure)
  }

  private let header: HistoryHeader
  private let criteria: Criteria
  private var running: [Running]
  /// Nil once no checker needs the record.
  private var builder: RecordBuilder?
  private var ackless: AcklessCheck?
  /// Whether only linearizability is asked for, which `ackless` may decide alone.
  private let needsOnlyLinearizability: Bool
  /// The record, after `conclude`; nil if none was needed, or the history is malformed.
  package private(set) var record: HistoryRecord?

  /// A suite of all checkers, or of these.
  package init(
    header: HistoryHeader, criteria: Criteria,
    checkers: [any CheckerIdentity.Type] = CheckerSuite.all
  ) {
    self.header = header
    self.criteria = criteria
    var checkers = checkers
    func has(_ checker: any CheckerIdentity.Type) -> Bool { checkers.contains { $0 == checker } }
    if criteria.rules.keepsAccount, has(Ledger.self) || has(StreamChecker.self) {
      // The account of a template needs the checker that knows its queues.
      if header.queues.contains(where: \.isChurnTemplate), !has(QueueLifecycle.self) {
        checkers.append(QueueLifecycle.self)
      }
      if header.queues.contains(where: \.isRoutingTemplate), !has(RoutingChecker.self) {
        checkers.append(RoutingChecker.self)
      }
    }
    running = checkers.map { checker in
      if let rule = checker as? any RecordChecker.Type { return .rule(rule) }
      guard let reader = checker as? any Checker.Type else {
        preconditionFailure("\(checker.name) is neither a RecordChecker nor a Checker")
      }
      return .reader(reader.init(header: header, criteria: criteria))
    }
    let rules = checkers.compactMap { $0 as? any RecordChecker.Type }
    if has(LinearizableQueueChecker.self) {
      ackless = AcklessCheck(header: header, criteria: criteria)
    }
    needsOnlyLinearizability = ackless != nil && rules.count == 1
    if rules.isEmpty { return }
    builder = RecordBuilder(
      header: header, criteria: criteria,
      keepsJournal: rules.contains { $0.replays(header, criteria: criteria) })
  }

  /// Takes the next events, except skipped steps; a checker that fails takes no more.
  package mutating func observe(_ events: Span<TimedEvent>) {
    var hasSkip = false
    for place in events.indices where Self.isSkip(events[place]) { hasSkip = true }
    guard hasSkip else { return feed(events) }
    var kept: [TimedEvent] = []
    for place in events.indices where !Self.isSkip(events[place]) { kept.append(events[place]) }
    feed(kept.span)
  }

  /// Whether all events are those of clients, as in most batches. One pass then replaces three.
  package static func isOnlyTraffic(_ events: Span<TimedEvent>) -> Bool {
    for place in events.indices {
      switch events[place].event {
      case .phase, .fault, .broker, .watched, .sessionLost: return false
      default: break
      }
    }
    return true
  }

  @inline(__always)
  private static func isSkip(_ timed: TimedEvent) -> Bool {
    if case .fault(let fault) = timed.event { fault.stage == .skipped } else { false }
  }

  private mutating func feed(_ events: Span<TimedEvent>) {
    ackless?.observe(events)
    if needsOnlyLinearizability, ackless?.isDecided == true { builder = nil }
    builder?.observe(events)
    for place in running.indices {
      guard case .reader(var checker) = running[place] else { continue }
      // Taken out, so that its arrays are not copied.
      running[place] = .failed(type(of: checker), CheckerFailure(""))
      do {
        try checker.observe(events)
        running[place] = .reader(checker)
      } catch {
        running[place] = .failed(type(of: checker), error)
      }
    }
  }

  /// What was found; called once, after the last event.
  package mutating func conclude() -> SuiteReport {
    var report = SuiteReport(header: header)
    var failure = CheckerFailure("the history has no record")
    do { record = try builder.take()?.finish() } catch { failure = error }
    let shared = record.map(Analyses.init)
    for running in running {
      switch running {
      case .failed(let checker, let failure): report.fail(checker, failure)
      case .reader(var checker):
        add(type(of: checker), to: &report) { () throws(CheckerFailure) in try checker.conclude() }
      case .rule(let rule):
        var ackless = rule == LinearizableQueueChecker.self ? ackless.take() : nil
        add(rule, to: &report) { () throws(CheckerFailure) in
          if let found = try ackless?.conclude() { return found }
          guard let shared else { throw failure }
          return try shared.report(of: rule)
        }
      }
    }
    guard let record, criteria.rules.keepsAccount else { return report }
    let closing = AccountClosing(report.answers.map(\.report), of: record)
    for place in report.answers.indices { closing.close(&report.answers[place].report) }
    return report
  }

  /// Judges a whole history.
  package static func check(
    _ history: History, criteria: Criteria, checkers: [any CheckerIdentity.Type] = CheckerSuite.all
  ) -> SuiteReport {
    var suite = CheckerSuite(header: history.header, criteria: criteria, checkers: checkers)
    suite.observe(history.events.span)
    return suite.conclude()
  }

  private func add(
    _ checker: any CheckerIdentity.Type, to report: inout SuiteReport,
    _ check: () throws(CheckerFailure) -> CheckerReport
  ) {
    do {
      var found = try check()
      if checker.guarantees.contains(where: { $0.added != nil }) {
        found = try found.confined(
          to: checker.guarantees, queues: header.queues, witnessLimit: criteria.witnessLimit)
      }
      if checker != StreamChecker.self {
        found.omitQueueRules(for: header.queues.filter(\.isStream))
      }
      report.answers.append(SuiteReport.Answer(checker: checker.name, report: found))
    } catch {
      report.fail(checker, error)
    }
  }
}
