package import Checkers
package import Harness
package import Operations

/// Feeds one stream of events to several checkers and merges what they find.
///
///     var suite = CheckerSuite(header: header, criteria: criteria)
///     _ = try reader.forEachBatch { suite.observe($0) }
///     let report = suite.conclude()
///
/// What that means for a run is said by `HistoryJudge`.
package struct CheckerSuite: Sendable {
  /// The built-in checkers, then those that this program adds.
  package static var all: [any Checker.Type] { builtIn + Extensions.installed.checkers }

  /// In the order in which their findings are shown.
  package static let builtIn: [any Checker.Type] = [
    Ledger.self, EventualDrain.self, LinearizableQueueChecker.self, ConfirmProtocol.self,
    DeliveryProtocol.self,
    Prefetch.self, Availability.self, LogPatterns.self,
    Redelivery.self, ReplicaAgreement.self, Promotion.self, Orphans.self, SingleActive.self,
    QueueLifecycle.self, ClusterRecovery.self, ProgressChecker.self,
    StreamChecker.self, RoutingChecker.self, StateMachineSafety.self, DiskSpace.self,
  ]

  /// The names of all checkers, as on the command line.
  package static var names: [String] { all.map { $0.name } }

  private struct Running: Sendable {
    var checker: any Checker
    var failure: CheckerFailure?
  }

  private let header: HistoryHeader
  private let criteria: Criteria
  private var running: [Running]
  /// Nil if no checker keeps an account, and in the first half of a split suite.
  private var census: ConfirmCensus?

  /// A suite of all checkers, or of these.
  package init(
    header: HistoryHeader, criteria: Criteria, checkers: [any Checker.Type] = CheckerSuite.all
  ) {
    self.header = header
    self.criteria = criteria
    var checkers = checkers
    if criteria.rules.keepsAccount, checkers.contains(where: { $0 is any AccountingChecker.Type }) {
      census = ConfirmCensus(queues: header.queues)
      // The account of a template needs the checker that knows its queues.
      let needed: [(any Checker.Type, Bool)] = [
        (QueueLifecycle.self, header.queues.contains(where: \.isChurnTemplate)),
        (RoutingChecker.self, header.queues.contains(where: \.isRoutingTemplate)),
      ]
      for (checker, isNeeded) in needed
      where isNeeded && !checkers.contains(where: { $0 == checker }) {
        checkers.append(checker)
      }
    }
    running = checkers.map(criteria.rules.implementation).map {
      Running(checker: $0.init(header: header, criteria: criteria))
    }
    if let place = running.firstIndex(where: { $0.checker is LinearizableQueueChecker }),
      var checker = running[place].checker as? LinearizableQueueChecker
    {
      checker.borrowsLog = running.contains { $0.checker is Redelivery }
      running[place].checker = checker
    }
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

  /// Moves the second half of the checkers to a suite of their own.
  package mutating func split() -> CheckerSuite {
    var second = self
    let kept = (running.count + 1) / 2
    second.running.removeFirst(kept)
    running.removeLast(running.count - kept)
    census = nil
    return second
  }

  /// Takes back the checkers that `split` moved.
  package mutating func join(_ second: CheckerSuite) {
    running += second.running
    census = second.census
  }

  @inline(__always)
  private static func isSkip(_ timed: TimedEvent) -> Bool {
    if case .fault(let fault) = timed.event { fault.stage == .skipped } else { false }
  }

  /// Takes the next events, which include no skipped step.
  package mutating func feed(_ events: Span<TimedEvent>) {
    census?.observe(events)
    for place in running.indices where running[place].failure == nil {
      do throws(CheckerFailure) {
        try running[place].checker.observe(events)
      } catch {
        running[place].failure = error
      }
    }
  }

  /// The confirms that came after their deadlines; empty under earlier rules.
  package var lateConfirms: [LateConfirm] { census?.late ?? [] }

  /// What was found; called once, after the last event.
  package mutating func conclude() -> SuiteReport {
    var report = SuiteReport(header: header)
    for place in running.indices {
      let ledger = report.answers.firstIndex { $0.checker == Ledger.name }
      shareRecords(with: place, accounts: ledger.map { report.answers[$0].report.accounts } ?? [])
      conclude(&running[place], into: &report)
      guard let ledger, let checker = running[place].checker as? LinearizableQueueChecker else {
        continue
      }
      checker.amend(&report.answers[ledger].report)
    }
    guard let census else { return report }
    let closing = AccountClosing(report.answers.map(\.report), census: census, criteria: criteria)
    for place in report.answers.indices { closing.close(&report.answers[place].report) }
    return report
  }

  /// Gives the linearizability check what other checkers have recorded for it.
  private mutating func shareRecords(with place: Int, accounts: [QueueAccount]) {
    guard var checker = running[place].checker as? LinearizableQueueChecker else { return }
    checker.adopt(lossesOf: accounts)
    if let lender = running.first(where: { $0.checker is Redelivery }),
      let redelivery = lender.checker as? Redelivery
    {
      checker.adopt(logOf: redelivery)
      running[place].failure = running[place].failure ?? lender.failure
    }
    running[place].checker = checker
  }

  /// Judges a whole history.
  package static func check(
    _ history: History, criteria: Criteria, checkers: [any Checker.Type] = CheckerSuite.all
  ) -> SuiteReport {
    var suite = CheckerSuite(header: history.header, criteria: criteria, checkers: checkers)
    suite.observe(history.events.span)
    return suite.conclude()
  }

  private func conclude(_ running: inout Running, into report: inout SuiteReport) {
    do throws(CheckerFailure) {
      if let failure = running.failure { throw failure }
      if let late = census?.late, !late.isEmpty,
        var checker = running.checker as? any AccountingChecker
      {
        checker.confirm(late: late)
        running.checker = checker
      }
      var found = try running.checker.conclude()
      let own = type(of: running.checker).guarantees
      if own.contains(where: { $0.added != nil }) {
        found = try found.confined(
          to: own, queues: header.queues, witnessLimit: criteria.witnessLimit)
      }
      if !(running.checker is StreamChecker) {
        found.omitQueueRules(for: header.queues.filter(\.isStream))
      }
      report.answers.append(
        SuiteReport.Answer(checker: type(of: running.checker).name, report: found))
    } catch {
      report.fail(type(of: running.checker), error)
    }
  }
}
