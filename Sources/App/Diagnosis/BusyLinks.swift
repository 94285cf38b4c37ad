import Environment
import Harness
import Judging
import Operations

/// When the nodes logged a full distribution buffer. Ra drops what it would have to wait for then.
enum BusyLinks {
  /// A node logs only some of these events, about once a second.
  private static let uncertainty = Duration.seconds(1)

  static func incidents(in log: [BugEvidence.LogLine]) -> [Incident] {
    log.filter { $0.line.contains("busy_dist_port") }.map { entry in
      var incident = Incident(.delayed, from: entry.at.earlier(by: uncertainty))
      (incident.ended, incident.settled) = (entry.at, entry.at + uncertainty)
      return incident
    }
  }
}
