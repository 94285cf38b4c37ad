/// How badly a `slow-links` step impairs its links.
package enum LinkImpairment: Hashable, Sendable {
  /// No client or peer times out.
  case mild
  /// Calls may time out, but the nodes stay connected.
  case slow
  /// Traffic may be held back until a peer gives up the connection.
  case stalling

  private static let maxMildDelay = Duration.milliseconds(250)
  /// Linux's shortest retransmission timeout, which doubles with each loss of the same segment.
  private static let retransmissionTimeout = Duration.milliseconds(200)
  /// A run of losses with a lower probability does not happen in a test.
  private static let negligibleProbability = 1e-6
  /// A peer may need a whole TCP window before it has read anything.
  private static let windowBytes = 65_536

  init(_ link: LinkConditions, netTick: Duration) {
    let patience = netTick / 2
    let delay = link.delay + link.jitter + link.stallFor
    let transfer = link.bandwidth > 0 ? Duration.seconds(Self.windowBytes) / link.bandwidth : .zero
    if delay + transfer + Self.longestBackoff(perMille: link.packets.lost) >= patience {
      self = .stalling
    } else {
      let isMild = delay <= Self.maxMildDelay && link.bandwidth == 0 && link.packets.lost == 0
      self = isMild ? .mild : .slow
    }
  }

  /// How long TCP may retransmit one segment at this loss rate.
  private static func longestBackoff(perMille loss: Int) -> Duration {
    var total = Duration.zero
    var probability = Double(loss) / 1_000
    while probability >= negligibleProbability, total < .seconds(3_600) {
      total += total + retransmissionTimeout
      probability *= Double(loss) / 1_000
    }
    return total
  }
}
