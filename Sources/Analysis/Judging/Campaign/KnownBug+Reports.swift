import Environment
import Features
import Harness
package import Operations

extension KnownBug {
  /// The bug with this name; of several forms, one that the version has.
  package static func named(_ name: String, on version: String) -> KnownBug? {
    let forms = labelled.filter { $0.scenario == name }
    return forms.first { $0.affects(version) } ?? forms.first
  }

  /// The names of the bugs that can lose confirmed messages of a queue type on a version.
  package static func losingMessages(of kind: QueueKind, on version: String) -> [String] {
    labelled.filter {
      $0.queueType == kind && $0.affects(version) && $0.symptoms.contains(.atLeastOnce)
    }.map(\.scenario).uniqued()
  }

  /// The first release after this version that has the fix; nil if none is known.
  package func fix(after version: String) -> String? {
    let series = BrokerRelease(numbersIn: version).series
    return (alsoFixedIn.first { $0.series == series } ?? fixedIn).map { "\($0)" }
  }

  /// The page that describes it, relative to the manual's folder.
  package var report: String {
    if Self.withoutReport.contains(scenario) { return "reports/README.md" }
    return "reports/" + (Self.reportNames[scenario] ?? "\(scenario).md")
  }

  /// The reports that are not named after their bugs. Bugs with one cause share a report.
  private static let reportNames = [
    "uncommitted-tail": "quorum-uncommitted-tail.md",
    "leader-change-while-down": "quorum-consumers-lost-twice.md",
    "surviving-consumer": "quorum-consumers-lost-twice.md",
    "lost-deliveries": "quorum-lost-deliveries.md",
    "same-leader-again": "quorum-same-leader-again.md",
    "late-down": "missed-nodeup.md",
    "publisher-after-same-leader": "unannounced-leader.md",
    "settle-after-redeclare": "stale-ack-tags.md",
    "snapshot-tail": "snapshot-gap.md",
  ]

  /// Only the index describes these.
  private static let withoutReport: Set<String> = [
    "consumer-priority", "cut-while-resuming", "declare-after-delete", "delete-during-boot",
    "drain-master",
    "exclusive-partition", "full-queue-failover", "interrupted-declare", "late-dead-letter-worker",
    "many-consumers", "new-priority-mirror", "remove-during-upgrade", "replica-after-delete",
    "reset-peers", "restart-beside-mirror", "restart-during-delete", "resubscribe",
    "rewritten-wal-batch", "sibling-unbind", "slow-publisher", "stream-election",
    "stream-replica-removed", "stream-resend", "stream-subscribe-during-retention",
    "terminating-follower", "timer-without-log-writer",
  ]
}
