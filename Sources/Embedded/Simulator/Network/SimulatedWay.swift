import DequeModule
import Environment
import Harness
import SystemControl

/// One direction of a link: pieces of streams that arrive in order, each when its time has come.
///
/// It behaves as a relay does: what is under way when the link is cut stays there, and arrives when
/// the cut ends.
final class SimulatedWay {
  private struct Piece {
    var due: Instant
    var sent: Instant
    var bytes: Int
    var arrive: () -> Void
  }

  /// What a lost packet costs a stream until it is sent again.
  private static let retransmission = Duration.milliseconds(200)

  private let executor: VirtualExecutor
  /// In nanoseconds.
  private let latency: Int64
  private var generator: SeededGenerator
  private var pieces = Deque<Piece>()
  private var timer: UInt64?
  private var lastDue = Instant.zero
  /// When the limit of bytes a second lets the next piece go.
  private var freeAt = Instant.zero
  /// Since when it has its conditions.
  private var shapedAt = Instant.zero
  private var conditions: LinkConditions?
  /// What has happened since the last change.
  private var seen = LinkProbe()

  /// Whether somebody cut it; the number tells this cut from earlier ones.
  private(set) var cut: Int?
  private var cuts = 0
  /// Whether it stands still because nothing comes back on the other way.
  private var isStarved = false
  /// Whether nothing enters or leaves it, because a host at one end is gone.
  private var isSilent = false
  /// Until when nothing arrives, though nobody did anything to the link.
  private var heldUntil = Instant.zero

  /// A way on which a piece takes `latency` and a little more, drawn from `generator`.
  init(executor: VirtualExecutor, latency: Duration, generator: SeededGenerator) {
    self.executor = executor
    self.latency = latency.nanoseconds
    self.generator = generator
  }

  private var isStalled: Bool { cut != nil || isStarved }

  /// Whether no fault cuts or slows it.
  var isUnimpaired: Bool { !isStalled && conditions == nil }

  /// Sends a piece of so many bytes; `arrive` is called at the other end, or never.
  func send(_ bytes: Int, _ arrive: @escaping () -> Void) {
    if isSilent { return }
    let now = executor.now
    let due = max(lastDue, arrival(of: bytes, at: now))
    lastDue = due
    pieces.append(Piece(due: due, sent: now, bytes: bytes, arrive: arrive))
    if pieces.count == 1 { wake() }
  }

  /// Cuts it, and returns the number of this cut.
  func beginCut() -> Int {
    cuts += 1
    cut = cuts
    change()
    return cuts
  }

  func endCut() {
    cut = nil
    change()
  }

  /// Lets it stand still, or go on, as the other way does.
  func starve(_ isStarved: Bool) {
    guard self.isStarved != isStarved else { return }
    self.isStarved = isStarved
    change()
  }

  /// Gives it these conditions, or none.
  func shape(_ conditions: LinkConditions?) {
    self.conditions = conditions
    shapedAt = executor.now
    freeAt = executor.now
    change()
  }

  /// Drops all that is under way, and all that is sent until this ends.
  func silence(_ isSilent: Bool) {
    self.isSilent = isSilent
    if isSilent { pieces.removeAll() }
    wake()
  }

  /// Lets nothing arrive for a while; what is sent meanwhile comes then.
  func hold(for time: Duration) {
    heldUntil = max(heldUntil, executor.now + time)
    wake()
  }

  /// Forgets all that is under way.
  func clear() { pieces.removeAll() }

  private func change() {
    seen = LinkProbe()
    wake()
  }

  /// Waits for the first piece, unless nothing passes.
  private func wake() {
    if let timer { executor.cancel(timer) }
    timer = nil
    guard let first = pieces.first, !isStalled else { return }
    timer = executor.schedule(at: max(first.due, heldUntil)) { [self] in
      timer = nil
      deliver()
    }
  }

  private func deliver() {
    let now = executor.now
    while let piece = pieces.first, piece.due <= now, heldUntil <= now, !isStalled {
      pieces.removeFirst()
      note(piece)
      piece.arrive()
    }
    if timer == nil { wake() }
  }
}

extension SimulatedWay {
  private func arrival(of bytes: Int, at now: Instant) -> Instant {
    let usual = latency + generator.draw(in: 0...latency / 4)
    guard let conditions else { return Instant(nanoseconds: now.nanoseconds + usual) }
    var delay = Duration.nanoseconds(usual) + conditions.delay
    if conditions.jitter > .zero {
      delay += .nanoseconds(generator.draw(in: 0...conditions.jitter.nanoseconds))
    }
    if conditions.packets.lost > 0,
      generator.draw(below: 1_000) < UInt64(conditions.packets.lost)
    {
      delay += Self.retransmission
      seen.lostPackets += 1
    }
    if conditions.bandwidth > 0 {
      if freeAt > now { seen.waitedChunks += 1 }
      let time = Int64(bytes) * 1_000_000_000 / Int64(conditions.bandwidth)
      freeAt = max(freeAt, now) + .nanoseconds(time)
      delay += freeAt - now
    }
    return now + delay + standstill(at: now + delay, conditions)
  }

  /// How long a piece that would arrive at an instant waits for the end of a regular stall.
  private func standstill(at due: Instant, _ conditions: LinkConditions) -> Duration {
    guard conditions.stallEvery > .zero, due >= shapedAt + conditions.stallEvery else {
      return .zero
    }
    let every = conditions.stallEvery.nanoseconds
    let into = (due - shapedAt).nanoseconds % every
    return .nanoseconds(max(0, conditions.stallFor.nanoseconds - into))
  }

  private func note(_ piece: Piece) {
    seen.passedBytes += piece.bytes
    guard conditions != nil, piece.sent >= shapedAt else { return }
    let delay = executor.now - piece.sent
    seen.delayedChunks += 1
    seen.leastDelay = min(seen.leastDelay ?? delay, delay)
    seen.greatestDelay = max(seen.greatestDelay ?? delay, delay)
  }

  /// Adds what this way does now to what others do.
  func add(to probe: inout LinkProbe) {
    probe.ways += 1
    probe.stalled += isStalled ? 1 : 0
    probe.heldBytes += isStalled ? pieces.reduce(0) { $0 + $1.bytes } : 0
    probe.passedBytes += seen.passedBytes
    guard let conditions else { return }
    probe.shaped += 1
    probe.silent += seen.passedBytes == 0 ? 1 : 0
    probe.delayedChunks += seen.delayedChunks
    probe.lostPackets += seen.lostPackets
    probe.waitedChunks += seen.waitedChunks
    if let least = seen.leastDelay { probe.leastDelay = min(probe.leastDelay ?? least, least) }
    if let most = seen.greatestDelay {
      probe.greatestDelay = max(probe.greatestDelay ?? most, most)
    }
    let age = executor.now - shapedAt
    probe.highestRate = max(
      probe.highestRate, Int(Double(seen.passedBytes) / max(1, age.seconds)))
    let stalls = conditions.stallEvery > .zero ? Int(age / conditions.stallEvery) : 0
    probe.stalls += stalls
    probe.unstalled += stalls == 0 ? 1 : 0
  }
}
