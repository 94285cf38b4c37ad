import Environment
import Harness
import Hosts
import SystemControl

/// The rules of one host in the words of nft.
struct FilterRules {
  /// What makes the table anew.
  let beginning: String

  /// The rules of `site` for what the other sites send there.
  /// With a `lease`, they match only for that long after their last change.
  init(
    of site: PacketFilter.Site, among sites: [PacketFilter.Site], table: String,
    lease: Duration? = nil
  ) {
    let others = sites.filter { $0.node != site.node }
    var lines = ["table inet \(table)", "delete table inet \(table)", "table inet \(table) {"]
    for other in others {
      let name = "\(other.node)"
      lines.append("  counter passed_\(name) { }")
      lines.append("  counter dropped_\(name) { }")
      lines.append("  chain from_\(name) { counter name passed_\(name); }")
    }
    if lease != nil { lines.append("  set lease { type ipv4_addr; flags timeout; }") }
    lines.append("  chain arriving {")
    lines.append("    type filter hook input priority -10; policy accept;")
    for other in others {
      if let layout = site.loopback {
        // What the other node sends to the proxy, and what the proxy passes on from its answers.
        for (end, from, to) in [("d", other.node, site.node), ("s", site.node, other.node)] {
          let ports = site.includesStreams ? " tcp \(end)port \(Self.list(site))" : ""
          lines.append(
            "    ip \(end)addr \(layout.peerAddress(from: from, to: to))\(ports) jump "
              + "from_\(other.node)"
          )
        }
        continue
      }
      // Over connections that the other node began, and over those that this one did.
      for ports in ["dport { \(Self.list(site)) }", "sport { \(Self.list(other)) }"] {
        lines.append(
          "    ip saddr \(other.address) ip daddr \(lease == nil ? site.address : "@lease") tcp "
            + "\(ports) "
            + "jump from_\(other.node)")
      }
    }
    beginning =
      (lines + ["  }", "}", ""]).joined(separator: "\n")
      + Self.renewing(lease, of: site, table: table)
  }

  static func renewing(_ lease: Duration?, of site: PacketFilter.Site, table: String) -> String {
    guard let lease else { return "" }
    return """
      flush set inet \(table) lease
      add element inet \(table) lease { \(site.address) timeout \(lease.components.seconds)s }

      """
  }

  /// The chain of one sender when it loses so many packets of a thousand.
  static func losing(_ share: Int, from sender: LinkEnd, table: String) -> String {
    guard case .node(let node) = sender, share < 1_000 else {
      return replacing(sender, isCut: true, table: table)
    }
    return replacing(sender, isCut: false, table: table)
      + "insert rule inet \(table) from_\(node) numgen random mod 1000 < \(share) counter name "
      + "dropped_\(node) drop\n"
  }

  private static func list(_ site: PacketFilter.Site) -> String {
    let streams = "\(StreamLinks.ports.lowerBound)-\(StreamLinks.ports.upperBound)"
    return (site.ports.map(String.init) + (site.includesStreams ? [streams] : [])).joined(
      separator: ", ")
  }

  /// What replaces the chain of one sender.
  static func replacing(_ sender: LinkEnd, isCut: Bool, table: String) -> String {
    guard case .node(let node) = sender else { return "" }
    let verdict = isCut ? "dropped_\(node) drop" : "passed_\(node)"
    return """
      flush chain inet \(table) from_\(node)
      add rule inet \(table) from_\(node) counter name \(verdict)

      """
  }
}

/// What nft is asked to do with a table.
enum FilterCommand {
  /// To read these rules, in one transaction.
  case apply(String)
  /// The same, and to say what the table was before and what it is afterwards.
  case change(String)
  /// To say what the table is.
  case list
  /// To remove the table if it is there.
  case remove

  /// Between what was before and what is afterwards.
  static let separator = "----"
  private static let timeout = Duration.seconds(20)
  private static let path = "/usr/sbin:/usr/bin:/sbin:/bin"

  private var script: String {
    switch self {
    case .apply: "$nft -f -"
    case .change:
      "$nft list table inet $0 && echo \(Self.separator) && $nft -f - && $nft list table inet $0"
    case .list: "$nft list table inet $0"
    case .remove:
      """
      tables=$($nft list tables inet) || exit
      if printf '%s\\n' "$tables" | grep -qxF "table inet $0"; then
        $nft delete table inet $0 && echo removed
      fi
      """
    }
  }

  private var input: String {
    switch self {
    case .apply(let rules), .change(let rules): rules
    case .list, .remove: ""
    }
  }

  /// Runs nft as root and returns what it printed.
  func run(on host: any CommandHost, table: String) async throws(SystemFailure) -> String {
    let root = "nft=nft; [ \"$(id -u)\" = 0 ] || nft='sudo -n nft'\n"
    let command = Command(
      "/bin/sh", ["-c", root + script, table], environment: ["PATH": Self.path], input: input)
    let result = try await host.run(command, timeout: Self.timeout)
    if result.succeeded { return result.output }
    let said = result.errors.split(whereSeparator: \.isNewline).joined(separator: " / ")
    throw SystemFailure(
      .failed,
      "nft\(host.onName) failed (\(result.ending)): \(said). It needs root or passwordless sudo")
  }
}

/// What nft says about the table of a run.
struct FilterReading {
  private var counters: [Substring: Int] = [:]
  private var dropping: Set<Substring> = []
  private var packets: [Substring: Int] = [:]
  private var hasExpired = false
  private(set) var hasCounted = false

  /// Reads the answer to `list table`.
  init(_ text: some StringProtocol, on host: any CommandHost) throws(SystemFailure) {
    var name = Substring()
    for line in String(text).split(whereSeparator: \.isNewline) {
      let words = line.split { $0 == " " || $0 == "\t" }
      if words.count == 3, words[0] == "counter" || words[0] == "chain", words[2] == "{" {
        name = words[1]
      } else if words.count == 4, words[0] == "packets", words[2] == "bytes" {
        counters[name] = Int(words[3])
        packets[name] = Int(words[1])
        if words[1] != "0" { hasCounted = true }
      } else if words.first == "set" || words.first == "elements" {
        hasExpired = words.first == "set"
      } else if words.last == "drop" {
        dropping.insert(name)
      }
    }
    if counters.isEmpty {
      throw SystemFailure(.failed, "nft\(host.onName) did not list the run's table: \(text)")
    }
  }

  /// Reads what was before a change and what is afterwards.
  static func pair(
    _ output: String, on host: any CommandHost
  ) throws(SystemFailure) -> (before: FilterReading, after: FilterReading) {
    let lines = output.split(separator: "\n", omittingEmptySubsequences: false)
    let place = lines.firstIndex { $0 == FilterCommand.separator } ?? lines.endIndex
    return (
      try FilterReading(lines[..<place].joined(separator: "\n"), on: host),
      try FilterReading(lines[place...].joined(separator: "\n"), on: host)
    )
  }

  /// What was counted of one sender since the table was made.
  func tally(from sender: LinkEnd) -> PacketTally {
    guard case .node(let node) = sender else { return PacketTally() }
    return PacketTally(
      passed: counters["passed_\(node)"] ?? 0, dropped: counters["dropped_\(node)"] ?? 0,
      isCut: dropping.contains("from_\(node)") && !hasExpired,
      droppedPackets: packets["dropped_\(node)"] ?? 0)
  }
}
