package import Environment

/// A period in which a host was unfit for the test, for a reason that the schedule did not plan.
package struct HostOutage: Hashable, Sendable {
  /// What was wrong with the host. Histories store the raw value.
  package enum State: String, Hashable, Sendable, CaseIterable {
    /// The controller lost contact, while the other hosts still reached it.
    case unreachable
    /// Other hosts could not reach it either, or could not be asked.
    case isolated
    /// Someone else ended the run's processes or removed its files, as in a reboot.
    case reset
    case diskFull = "disk-full"
  }

  /// The version of the stored record.
  package static let version = 1

  package var host: String
  package var state: State
  /// When the host was last seen healthy.
  package var from: Instant
  /// When it was seen healthy again; nil if it was not.
  package var to: Instant?

  package init(of host: String, _ state: State, from: Instant, to: Instant? = nil) {
    self.host = host
    self.state = state
    self.from = from
    self.to = to
  }
}

extension [HostOutage] {
  /// Each cause once, with its hosts: `lost contact with hosts mq2, mq3`. A host appears only under
  /// its most specific cause.
  package var summary: String {
    let causes: [(state: HostOutage.State, text: (String) -> String)] = [
      (.diskFull, { "the disk was full on \($0)" }),
      (.reset, { "the run lost processes or files on \($0), as in a reboot" }),
      (.unreachable, { "lost contact with \($0)" }),
      (.isolated, { "the network failed at \($0)" }),
    ]
    var named: Set<String> = []
    return causes.compactMap { state, text in
      let hosts = filter { $0.state == state && named.insert($0.host).inserted }.map(\.host)
      if hosts.isEmpty { return nil }
      return text((hosts.count == 1 ? "host " : "hosts ") + hosts.sorted().joined(separator: ", "))
    }.joined(separator: "; ")
  }
}
