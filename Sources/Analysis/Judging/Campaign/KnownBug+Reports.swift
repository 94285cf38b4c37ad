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
    Self.reportNames[scenario].map { "reports/\($0)" }
      ?? (Self.withoutReport.contains(scenario)
        ? "reference/results.md" : "reports/\(scenario).md")
  }

  /// The reports that are not named after their bugs.
  private static let reportNames = [
    "uncommitted-tail": "quorum-uncommitted-tail.md",
    "leader-change-while-down": "quorum-consumers-lost-twice.md",
    "lost-deliveries": "quorum-lost-deliveries.md",
    "same-leader-again": "quorum-same-leader-again.md",
    "delete-during-boot": "delete-during-boot.yaml",
    "replica-after-delete": "replica-after-delete.yaml",
    "restart-during-delete": "restart-during-delete.yaml",
    "timer-without-log-writer": "timer-without-log-writer.yaml",
  ]

  /// Only the track record lists these.
  private static let withoutReport: Set<String> = [
    "consumer-priority", "cut-while-resuming", "drain-master", "exclusive-partition",
    "full-queue-failover", "late-dead-letter-worker", "many-consumers", "remove-during-upgrade",
    "reset-peers", "resubscribe", "rewritten-wal-batch", "sibling-unbind", "slow-publisher",
    "stream-election", "stream-replica-removed", "stream-resend",
    "stream-subscribe-during-retention", "surviving-consumer", "terminating-follower",
  ]
}
