import Environment
import Harness
import Operations
import SystemControl

extension LinkProbe {
  /// What was seen, as values.
  var evidence: FaultEvidence {
    var figures = [
      FaultFigure(.ways, Int64(ways)), FaultFigure(.stalled, Int64(stalled)),
      FaultFigure(.connections, Int64(connections)), FaultFigure(.heldBytes, Int64(heldBytes)),
      FaultFigure(.passedBytes, Int64(passedBytes)),
    ]
    if shaped > 0 {
      figures += [
        FaultFigure(.shaped, Int64(shaped)), FaultFigure(.delayedPieces, Int64(delayedChunks)),
        FaultFigure(.stalls, Int64(stalls)), FaultFigure(.highestRate, Int64(highestRate)),
        FaultFigure(.silentWays, Int64(silent)), FaultFigure(.unstalledWays, Int64(unstalled)),
        FaultFigure(.waitedPieces, Int64(waitedChunks)),
      ]
      if let greatestDelay {
        figures.append(FaultFigure(.greatestDelay, greatestDelay.nanoseconds))
      }
      if let leastDelay { figures.append(FaultFigure(.leastDelay, leastDelay.nanoseconds)) }
    }
    return FaultEvidence(figures: figures)
  }

  /// What was seen, for people.
  var words: String {
    if let reportedDown {
      return "the nodes report \(reportedDown) of \(ways) directed links as down"
    }
    var parts = [
      "\(stalled) of \(ways) directed links stalled", "\(heldBytes) bytes held",
      "\(passedBytes) bytes passed since",
    ]
    if let replication { parts.append(replication) }
    if shaped > 0 {
      parts.append("\(shaped) with conditions")
      let least = leastDelay.map { ", the shortest by \($0 / .milliseconds(1)) ms" } ?? ""
      let most = greatestDelay.map { ", the longest by \($0 / .milliseconds(1)) ms" } ?? ""
      parts.append("\(delayedChunks) pieces held back\(least)\(most)")
      parts.append("\(silent) silent")
      parts.append("\(stalls) stalls, \(unstalled) without")
      parts.append("at most \(highestRate) bytes/s, \(waitedChunks) pieces waited for the limit")
      if lostPackets > 0 { parts.append("\(lostPackets) packets lost") }
    }
    return parts.joined(separator: ", ")
  }
}

extension LinkConditions {
  /// Whether every way has the conditions and traffic on each of them showed that: nothing came
  /// early, something came late by what jitter alone adds, the limit held somebody up, and every
  /// way stood still.
  func isSeen(in probe: LinkProbe) -> Bool {
    guard probe.shaped == probe.ways, probe.ways > 0, probe.silent == 0 else { return false }
    // A kernel says only what it lost; that it has the conditions is all there is of the others.
    if packets.isHarmful { return packets.lost == 0 || probe.lostPackets > 0 }
    if delay > .zero || jitter > .zero {
      guard let least = probe.leastDelay, least >= delay else { return false }
    }
    // Half the jitter is exceeded by every second draw.
    if jitter > .zero, probe.greatestDelay ?? .zero < delay + jitter / 2 { return false }
    if bandwidth > 0, probe.highestRate > bandwidth || probe.waitedChunks == 0 { return false }
    return stallEvery == .zero || probe.unstalled == 0
  }

  /// The conditions, for people.
  var words: String {
    var parts: [String] = []
    if delay > .zero { parts.append("delay \(delay / .milliseconds(1)) ms") }
    if jitter > .zero { parts.append("jitter \(jitter / .milliseconds(1)) ms") }
    if bandwidth > 0 { parts.append("\(bandwidth) bytes/s") }
    if stallEvery > .zero {
      parts.append(
        "a stall of \(stallFor / .milliseconds(1)) ms every \(stallEvery / .milliseconds(1)) ms")
    }
    for (share, what) in [
      (packets.lost, "lost"), (packets.doubled, "doubled"), (packets.reordered, "reordered"),
    ] where share > 0 {
      parts.append("\(share / 10).\(share % 10) % of the packets \(what)")
    }
    return parts.joined(separator: ", ")
  }
}
