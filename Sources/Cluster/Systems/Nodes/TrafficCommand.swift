import Environment
import Harness
import Hosts

/// What `tc` is asked to do on one host. The run's discipline is known by its handle, 7707.
enum TrafficCommand {
  /// To say whether the kernel can do it at all.
  case check
  /// To say whether it allows a duplicating netem beside another one.
  case checkMixing
  /// To give paths conditions. `nodes` is how many nodes there are.
  case shape([TrafficPath], LinkConditions, nodes: Int)
  /// To end the conditions of paths; the netems of the bands in `keeping` serve other paths.
  case smooth([TrafficPath], keeping: [Int])
  /// To say what was counted.
  case list
  /// To remove the discipline wherever it is.
  case remove

  private static let timeout = Duration.seconds(20)
  private static let path = "/usr/sbin:/usr/bin:/sbin:/bin"

  /// The script for /bin/sh, in which `$tc` runs tc as root.
  var script: String {
    switch self {
    // In a namespace of its own, where it changes nothing.
    case .check:
      "$root unshare -n tc qdisc add dev lo root netem delay 1ms || "
        + "{ echo 'the kernel has no netem, or the user is not root' >&2; exit 1; }"
    case .checkMixing:
      """
      $root unshare -n sh -ec 'tc qdisc add dev lo root handle 1: prio
        tc qdisc add dev lo parent 1:1 netem duplicate 1%
        tc qdisc add dev lo parent 1:2 netem loss 1%' || {
        echo 'this kernel cannot combine packet duplication with other netem rules: give such' \\
          'steps no bandwidth, and heal other packet faults before and after them' >&2; exit 1; }
      """
    case .shape(let paths, let conditions, let nodes):
      paths.map { Self.shape($0, conditions, nodes: nodes) }.joined()
    case .smooth(let paths, let kept):
      paths.map { Self.smooth($0, keepsNetem: kept.contains($0.netemBand)) }.joined()
    case .list: "$tc -s qdisc show"
    case .remove:
      """
      for device in \
        $($tc qdisc show | sed -n 's/^qdisc prio 7707: dev \\([^ ]*\\) root.*/\\1/p'); do
        $tc qdisc del dev "$device" root && echo removed
      done
      """
    }
  }

  private static func device(_ path: TrafficPath) -> String {
    "device=$(ip -o route get \(path.address) | sed -n 's/.* dev \\([^ ]*\\).*/\\1/p')\n"
  }

  private static func shape(
    _ path: TrafficPath, _ conditions: LinkConditions, nodes: Int
  ) -> String {
    let parent = "7707:\(String(path.netemBand, radix: 16))"
    let bands = TrafficPath.firstBand - 1 + nodes
    var lines = [
      "$tc qdisc show dev $device | grep -q '^qdisc prio 7707:' || "
        + "$tc qdisc add dev $device root handle 7707: prio bands \(bands)",
      "$tc qdisc replace dev $device parent \(parent) netem \(conditions.netem)",
      "$tc filter del dev $device parent 7707: prio \(path.band) 2>/dev/null",
    ]
    let ends = path.ports.map { "dport \($0)" } + path.ownPorts.map { "sport \($0)" }
    for end in ends {
      lines.append(
        "$tc filter add dev $device parent 7707: protocol ip prio \(path.band) u32 "
          + "match ip dst \(path.address)/32 match ip protocol 6 0xff match ip \(end) 0xffff "
          + "flowid \(parent)")
    }
    return device(path)
      + lines.map { "\($0) || exit\n" }.joined()
      .replacing("2>/dev/null || exit", with: "2>/dev/null")
  }

  private static func smooth(_ path: TrafficPath, keepsNetem: Bool) -> String {
    let filter =
      device(path) + "$tc filter del dev $device parent 7707: prio \(path.band) || exit\n"
    if keepsNetem { return filter }
    // An earlier path on the same device may have removed a shared netem.
    let parent = "7707:\(String(path.netemBand, radix: 16))"
    return filter + """
      if $tc qdisc show dev $device | grep -q '^qdisc netem .* parent \(parent) '; then
        $tc qdisc del dev $device parent \(parent) || exit
      fi

      """
  }

  /// Runs tc as root and returns what it printed.
  func run(on host: any CommandHost) async throws(SystemFailure) -> String {
    let root = "root=; [ \"$(id -u)\" = 0 ] || root='sudo -n'\ntc=\"$root tc\"\n"
    let command = Command(
      "/bin/sh", ["-c", root + script], environment: ["PATH": Self.path])
    let result = try await host.run(command, timeout: Self.timeout)
    if result.succeeded { return result.output }
    let said = result.errors.split(whereSeparator: \.isNewline).joined(separator: " / ")
    throw SystemFailure(
      .unavailable, "tc\(host.onName) failed (\(result.ending)): \(said)")
  }
}

extension LinkConditions {
  /// The conditions as netem takes them.
  var netem: String {
    var words: [String] = []
    if delay > .zero || jitter > .zero {
      words.append("delay \(delay.nanoseconds / 1_000)us")
      if jitter > .zero { words.append("\(jitter.nanoseconds / 1_000)us") }
    }
    for (name, share) in [
      ("loss", packets.lost), ("duplicate", packets.doubled), ("reorder", packets.reordered),
    ] where share > 0 {
      words.append("\(name) \(share / 10).\(share % 10)%")
    }
    if bandwidth > 0 { words.append("rate \(bandwidth * 8)bit") }
    return words.joined(separator: " ")
  }
}
