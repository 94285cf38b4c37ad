import CLibSSH
import Environment
import Glibc

/// What the thread of a session does once somebody is logged in: it serves all channels until the
/// session is closed or lost.
final class SessionLoop {
  private let wire: Wire
  private let options: SSHOptions
  private let clock = MonotonicClock()
  /// Only the session's socket is in it.
  private let packets: ssh_event
  private let scratch = UnsafeMutableRawBufferPointer.allocate(
    byteCount: ChannelPump.chunk, alignment: 16)

  private var pumps: [ChannelPump] = []
  /// Orders that wait until another channel ends, since the host refused one more.
  private var queue: [ChannelOrder] = []
  /// Channels that have ended since the queue was looked at.
  private var freed = 0
  /// When a channel ended last, and when a refused order is to be tried again although no other
  /// channel is there that could end.
  private var lastEnd: Instant?
  private var retryAt: Instant?
  private var entries: [pollfd] = []

  private var heardBytes: UInt64 = 0
  private var lastHeard = Instant.zero
  private var lastAsked = Instant.zero

  /// How long a host may count a channel that has ended, and how long to wait before it is asked
  /// again.
  private static let afterlife = Duration.seconds(2)
  private static let retryPause = Duration.milliseconds(20)

  /// Calls in a row for packets, before the channels have their turn.
  private static let packetBatch = 64

  init?(_ wire: Wire, _ options: SSHOptions) {
    guard let packets = ssh_event_new() else { return nil }
    self.wire = wire
    self.options = options
    self.packets = packets
    ssh_event_add_session(packets, wire.session)
  }

  deinit {
    pumps = []
    ssh_event_remove_session(packets, wire.session)
    ssh_event_free(packets)
    scratch.deallocate()
  }

  /// Serves until the end, and returns why it came.
  func run() -> String {
    var isQuiet = true
    while true {
      wait(isQuiet ? timeout : 0)
      for order in wire.mailbox.take() {
        switch order {
        case .open(let order): start(order)
        case .close(let order): end(order)
        case .disconnect: return finish("the session was closed locally")
        }
      }
      // What libssh reads within other calls is not reported by the next poll.
      let before = wire.counter.pointee.in_bytes
      var left = Self.packetBatch
      while left > 0, ssh_event_dopoll(packets, 0) == SSH_OK { left -= 1 }
      serve()
      isQuiet = wire.counter.pointee.in_bytes == before
      if let reason = lost() { return finish(reason) }
    }
  }

  private func finish(_ reason: String) -> String {
    for pump in pumps where pump.phase == .running { pump.order.ending.set(.lost(reason)) }
    let unstarted = pumps.filter { $0.phase != .running }.map(\.order)
    for order in queue + unstarted { order.fail(SystemFailure(.failed, reason)) }
    pumps = []
    return reason
  }

  private func start(_ order: ChannelOrder) {
    guard let pump = ChannelPump(order, on: wire) else {
      return order.fail(SystemFailure(.failed, "\(wire.place): \(wire.lastError)"))
    }
    pumps.append(pump)
  }

  private func end(_ order: ChannelOrder) {
    order.fail(SystemFailure(.failed, "the channel was closed locally"))
    queue.removeAll { $0 === order }
    if case .run = order.kind { pumps.first { $0.order === order }?.kill() }
    remove { $0.order === order }
  }

  /// Ends channels; each makes room for an order that waits.
  private func remove(_ isOver: (ChannelPump) -> Bool) {
    let ended = pumps.count { $0.phase == .running && isOver($0) }
    if ended > 0 { lastEnd = clock.now() }
    freed += ended
    // The host would keep a channel for ever whose opening we have not waited for.
    for pump in pumps where pump.phase == .opening && isOver(pump) { pump.isAbandoned = true }
    pumps.removeAll { !$0.isAbandoned && isOver($0) }
  }

  private func serve() {
    for pump in pumps {
      if pump.phase == .running {
        pump.passOn(scratch)
        pump.send(scratch)
      } else {
        begin(pump)
      }
      if !pump.isAbandoned, pump.order.limit.hasPassed { expire(pump) }
    }
    remove(\.isDone)
    for order in queue where order.limit.hasPassed {
      order.fail(late(order, "no channel was free"))
    }
    queue.removeAll { $0.limit.hasPassed }
    if let retryAt, clock.now() >= retryAt {
      freed = max(freed, 1)
      self.retryAt = nil
    }
    for order in queue.prefix(freed) { start(order) }
    queue.removeFirst(min(freed, queue.count))
    freed = 0
  }

  private func begin(_ pump: ChannelPump) {
    switch pump.begin() {
    case .waiting: break
    case .begun:
      pump.passOn(scratch)
      pump.send(scratch)
    case .failed(let failure):
      pump.order.fail(failure)
      pumps.removeAll { $0 === pump }
    case .refused(let reason):
      pumps.removeAll { $0 === pump }
      if pump.isAbandoned { return }
      // sshd allows ten programs at once on a connection, unless MaxSessions says otherwise.
      if case .forward = pump.order.kind {
        pump.order.fail(
          SystemFailure(
            .unavailable, "\(wire.place) refused TCP forwarding: \(reason)",
            // 2 is SSH_OPEN_CONNECT_FAILED: the jump host cannot reach the target.
            isTemporary: reason.contains("error (2)")))
      } else if pumps.contains(where: { $0.phase != .opening }) {
        queue.append(pump.order)
      } else if !pumps.isEmpty || lastEnd.map({ clock.now() - $0 < Self.afterlife }) == true {
        // Others may have been opened without our knowing yet, or ended without the host's.
        queue.append(pump.order)
        retryAt = clock.now() + Self.retryPause
      } else {
        // The others that wait get the same answer, each its own.
        if !queue.isEmpty { retryAt = clock.now() }
        pump.order.fail(
          SystemFailure(
            .unavailable,
            "\(wire.place) refuses new commands: \(reason). Earlier commands may still be running, "
              + "or MaxSessions in its sshd_config may be too low."))
      }
    }
  }
}

// Time: limits of orders, and signs of life.
extension SessionLoop {
  private func late(_ order: ChannelOrder, _ what: String) -> SystemFailure {
    SystemFailure(.timedOut, "\(wire.place): \(what) within \(order.limit.written)")
  }

  /// Ends what has taken too long; what was started and goes on by itself has no limit.
  private func expire(_ pump: ChannelPump) {
    if pump.phase != .running {
      pump.order.fail(late(pump.order, "the command was not started"))
    } else if case .run = pump.order.kind {
      pump.order.fail(late(pump.order, "the command did not finish"))
      pump.kill()
    } else {
      return
    }
    remove { $0 === pump }
  }

  /// Milliseconds until something has to be done that no descriptor reports.
  private var timeout: Int32 {
    let next = min(lastHeard + options.silence, max(lastHeard, lastAsked) + options.keepAlive)
    let idle = Int32(clamping: (next - clock.now()).nanoseconds / 1_000_000 + 1)
    let limits = pumps.filter { $0.hasLimit }.map(\.order.limit) + queue.map(\.limit)
    let retry = retryAt.map { Int32(clamping: ($0 - clock.now()).nanoseconds / 1_000_000 + 1) }
    return max(0, limits.map(\.milliseconds).reduce(min(idle, retry ?? idle), min))
  }

  private func wait(_ milliseconds: Int32) {
    entries.removeAll(keepingCapacity: true)
    entries.append(pollfd(fd: wire.mailbox.outlet, events: Int16(POLLIN), revents: 0))
    entries.append(pollfd(fd: ssh_get_fd(wire.session), events: wire.events, revents: 0))
    for pump in pumps {
      guard let events = pump.events else { continue }
      entries.append(pollfd(fd: pump.local, events: events, revents: 0))
    }
    poll(&entries, nfds_t(entries.count), milliseconds)
  }

  /// Why the connection is lost, if it is; asks the host whether it is there when it is silent.
  private func lost() -> String? {
    let status = ssh_get_status(wire.session)
    if ssh_is_connected(wire.session) == 0 || status & (SSH_CLOSED | SSH_CLOSED_ERROR) != 0 {
      return "the connection to \(wire.place) was lost: \(wire.lastError)"
    }
    let now = clock.now()
    let bytes = wire.counter.pointee.in_bytes
    if bytes != heardBytes { (heardBytes, lastHeard) = (bytes, now) }
    if now - lastHeard >= options.silence {
      return "the connection to \(wire.place) was lost: no data received for \(options.silence)"
    }
    if now - max(lastHeard, lastAsked) >= options.keepAlive {
      lastAsked = now
      // The first call may only take note of the last answer.
      ssh_send_keepalive(wire.session)
      ssh_send_keepalive(wire.session)
    }
    return nil
  }
}

extension ChannelPump {
  /// Whether time is short: until it runs, or until it has ended.
  fileprivate var hasLimit: Bool {
    if phase != .running { return !isAbandoned }
    if case .run = order.kind { return true }
    return false
  }
}
