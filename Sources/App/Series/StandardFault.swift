import Capabilities
import Planning
import Harness

/// A library scenario in the standard set of an assessment.
struct StandardFault {
  static let lateMirror = "late-mirror"
  /// The library scenarios in which consumers keep up. The others can lose only queued messages, so
  /// they need a backlog.
  static let withoutBacklog = [
    "none", "kill-leader", "restart-leader", "reset-clients", "slow-links", "cut-clients",
    "rolling-upgrade",
  ]

  let scenario: String
  /// The fault in plain words.
  let title: String

  private init(_ scenario: String, _ title: String) {
    self.scenario = scenario
    self.title = title
  }

  /// The most informative first, because a short budget drops the last.
  static func all(for handling: PartitionHandling, on system: SystemSpec) -> [StandardFault] {
    var faults = [
      StandardFault("kill-leader", "The leader's node is killed"),
      StandardFault("restart-leader", "The leader's node restarts gracefully"),
    ]
    faults += partitions(under: handling)
    faults += [
      StandardFault("pause-leader", "The leader's process freezes, resumes and is restarted"),
      StandardFault("kill-all", "All nodes are killed at once"),
      StandardFault("reset-clients", "Client connections are reset"),
      StandardFault("slow-links", "The leader's network is slow"),
      StandardFault(lateMirror, "The leader is killed just after mirrors are added"),
    ]
    if !system.traits.startsNodes {
      faults.append(StandardFault("cut-clients", "Clients are partitioned from one node"))
    }
    if system.upgradeTo != nil {
      faults.append(StandardFault("rolling-upgrade", "The nodes are upgraded one at a time"))
    }
    return faults
  }

  /// Each strategy ends a partition differently; under `ignore` it takes a restart.
  private static func partitions(under handling: PartitionHandling) -> [StandardFault] {
    let title = "The leader's node is partitioned"
    switch handling {
    case .ignore: return [StandardFault("losing", title + ", then restarted")]
    case .autoheal: return [StandardFault("autoheal", title)]
    case .pauseMinority, .pauseIfAllDown:
      return [
        StandardFault("pause-minority", title),
        StandardFault("reconnect-minority", title + ", and its clients reconnect"),
      ]
    }
  }
}
