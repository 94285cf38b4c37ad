import AMQP
import Environment
import Harness
import Operations

/// Carries out the protocol points on the frames of one connection.
///
/// Like a faulty network, it stands between the recording and the broker: the history has all that
/// the program sent, and nothing that the program did not receive.
struct PointFilter {
  enum Fate {
    case pass, recordOnly, drop
    /// These methods are recorded and passed on instead.
    case replace([Method])
  }

  /// The point that has fired, until the connection has acted on it.
  var fired: ProtocolPoint?
  private var isSilent = false
  /// By channel: the sequence numbers of the publishes that the broker did not get.
  private var withheld: [UInt16: [UInt64]] = [:]
  /// The channel whose content belongs to such a publish.
  private var withholding: UInt16?
  private var pendingNack: (channel: UInt16, tag: UInt64)?

  var hasPendingNack: Bool { pendingNack != nil }

  /// `method` is nil for other frames.
  mutating func fate(
    of method: Method?, on number: UInt16, _ channel: ChannelTap?, isFromClient: Bool,
    program: Int, _ run: inout Recording
  ) -> Fate {
    let lost: Fate = isFromClient ? .recordOnly : .drop
    if !isSilent, run.points.isRefusing(program, at: run.now) {
      (isSilent, fired) = (true, .refuseConnections)
    }
    if isSilent { return lost }
    guard let method else { return isFromClient && withholding == number ? lost : .pass }
    if isFromClient, withholding == number { withholding = nil }
    if method == .channel(.open) {
      withheld[number] = nil
      if pendingNack?.channel == number { pendingNack = nil }
    }
    if case .basic(.consume) = method { run.points.noteWork(of: program, at: run.now) }
    if let channel, let (step, isFollowed) = channel.step(of: method, isFromClient, &run),
      let point = run.fire(at: step, of: program, isFollowed: isFollowed)
    {
      fired = point
      if point == .nackPublish {
        let tag = channel.publisher.sequence + 1
        withheld[number, default: []].append(tag)
        (withholding, pendingNack) = (number, (number, tag))
        return lost
      }
      isSilent = point != .killAfterDelivery && run.points.firing?.isFirstOfTwo == false
      if isSilent { return lost }
    }
    return isFromClient ? .pass : renumbered(method, on: number)
  }

  /// The broker has not counted the withheld publishes, but the program has.
  private mutating func renumbered(_ method: Method, on number: UInt16) -> Fate {
    guard let gaps = withheld[number] else { return .pass }
    func own(_ tag: UInt64) -> UInt64 { gaps.reduce(tag) { $1 <= $0 ? $0 + 1 : $0 } }
    let (answer, tag): (Method, UInt64)
    switch method {
    case .basic(.ack(let old, let multiple)):
      (answer, tag) = (.basic(.ack(deliveryTag: own(old), multiple: multiple)), own(old))
    case .basic(.nack(let old, let multiple, let requeue)):
      tag = own(old)
      answer = .basic(.nack(deliveryTag: tag, multiple: multiple, requeue: requeue))
    default: return .pass
    }
    // A later confirm for several publishes must not cover the withheld one.
    let nack = takeNack { $0 == number && $1 < tag }
    return .replace([nack?.method, answer].compactMap(\.self))
  }

  /// The nack of a withheld publish, once `isDue` holds for its channel and tag.
  mutating func takeNack(if isDue: (UInt16, UInt64) -> Bool) -> (channel: UInt16, method: Method)? {
    guard !isSilent, let (channel, tag) = pendingNack, isDue(channel, tag) else { return nil }
    pendingNack = nil
    return (channel, .basic(.nack(deliveryTag: tag, multiple: false, requeue: false)))
  }
}

extension ChannelTap {
  /// What a method does, and whether it concerns a followed queue.
  fileprivate func step(of method: Method, _ isFromClient: Bool, _ run: inout Recording)
    -> (ProtocolStep, isFollowed: Bool)?
  {
    guard closeCode == nil, !isClosing else { return nil }
    switch (method, isFromClient) {
    case (.basic(.publish(let exchange, let key, _, _)), true):
      let step: ProtocolStep = publisher.mode == .confirms ? .publishWithConfirms : .publish
      return (step, publisher.isFollowed(key: key, through: exchange, &run))
    case (.basic(.ack), false), (.tx(.commitOk), false): return (.confirm, publisher.awaitsConfirm)
    case (.basic(.ack), true): return (.ack, consumer.holdsDeliveries)
    case (.basic(.deliver(let delivery)), false):
      return (.delivery, consumer.isFollowed(delivery.consumerTag))
    case (.basic(.getOk), false): return (.delivery, consumer.isFollowed(nil))
    case (.queue(.declare), true), (.exchange(.declare), true), (.queue(.bind), true),
      (.basic(.consume), true):
      return (.setup, false)
    default: return nil
    }
  }
}

extension Recording {
  fileprivate mutating func fire(at step: ProtocolStep, of program: Int, isFollowed: Bool)
    -> ProtocolPoint?
  {
    guard phase < .recovery,
      let point = points.meet(step, of: program, isFollowed: isFollowed, at: now)
    else { return nil }
    reach.reach(program)
    extendFaultPeriod()
    if step != .setup { noteFault("\(point.rawValue) of program \(program + 1)") }
    return point
  }
}
