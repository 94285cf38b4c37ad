internal import AMQP
internal import DequeModule

extension ServerConnection {
  /// Whether the connection itself waits for the broker, so that nothing more is decoded.
  private var isWaiting: Bool {
    switch phase {
    case .loggingIn, .opening, .ending, .closed: true
    default: false
    }
  }

  /// Takes bytes, and frames out of all bytes that are there.
  mutating func read(_ bytes: [UInt8]) {
    var bytes = bytes
    if phase == .awaitingHeader {
      guard let rest = readHeader(bytes) else { return }
      bytes = rest
    }
    if tail != nil { return search(bytes) }
    if !bytes.isEmpty { decoder.append(bytes) }
    do throws(WireError) {
      while !isWaiting {
        let buffered = decoder.buffered
        guard let frame = try decoder.next() else { return }
        receive(frame, weight: Self.weight(of: frame, size: buffered - decoder.buffered))
      }
    } catch {
      tail = []
      fail(Refusal(error), because: nil)
    }
  }

  /// Looks for the answer to our close in a stream that cannot be decoded any more, so that the
  /// client is not cut off before it has read why.
  private mutating func search(_ bytes: [UInt8]) {
    let closeOk: [UInt8] = [1, 0, 0, 0, 0, 0, 4, 0, 10, 0, 51, Frame.endOctet]
    let end = ((tail ?? []) + bytes.suffix(closeOk.count)).suffix(closeOk.count)
    tail = Array(end)
    if tail == closeOk { leave() }
  }

  /// What a frame costs in memory, at most: a value of a table may take one byte on the wire and
  /// a whole `FieldValue` in an array that has just doubled.
  private static func weight(of frame: Frame, size: Int) -> Int {
    if case .body = frame { return size + 128 }
    return 32 * size
  }

  private mutating func receive(_ frame: Frame, weight: Int) {
    switch frame {
    case .heartbeat: break
    case .method(0, .connection(let method)):
      if phase == .closing { return drain(method) }
      do throws(Refusal) {
        try receive(method)
      } catch {
        fail(error, because: .connection(method))
      }
    case _ where phase == .closing: break
    case _ where phase != .open || frame.channel == 0:
      fail(
        Refusal(ReplyCode.unexpectedFrame, "unexpected frame on channel \(frame.channel)"),
        because: nil)
    default: route(frame, weight: weight)
    }
  }

  /// While we close, only the end of it counts.
  private mutating func drain(_ method: ConnectionMethod) {
    if case .close = method { send(.closeOk) }
    switch method {
    case .close, .closeOk: leave()
    default: break
    }
  }

  private mutating func route(_ frame: Frame, weight: Int) {
    guard let place = place(of: frame.channel) else { return open(with: frame) }
    if channels[place].phase == .closing {
      guard case .method(_, .channel(let method)) = frame else { return }
      if case .close = method { context.send(.channel(.closeOk), on: frame.channel) }
      if case .closeOk = method { remove(place) }
      return
    }
    if channels[place].question != nil || context.isCongested || !channels[place].waiting.isEmpty {
      channels[place].waiting.append(ServerChannel.WaitingFrame(frame: frame, weight: weight))
      context.waiting += weight
    } else {
      handle(frame, weight: weight, at: place)
    }
  }

  private mutating func handle(_ frame: Frame, weight: Int, at place: Int) {
    do throws(Refusal) {
      try channels[place].receive(frame, weight: weight, &context)
    } catch {
      refuse(error, because: Self.cause(frame), at: place)
    }
  }

  /// Headers and bodies belong to a publish.
  private static func cause(_ frame: Frame) -> Method {
    if case .method(_, let method) = frame { return method }
    return publish
  }

  static let publish = Method.basic(.publish(exchange: "", routingKey: "", mandatory: false))

  private mutating func open(with frame: Frame) {
    let number = frame.channel
    guard case .method = frame else {
      return fail(
        ServerChannel.unexpectedFrame("method frame, got non method frame"), because: nil)
    }
    guard case .method(_, .channel(.open)) = frame else {
      return fail(
        Refusal(ReplyCode.channelError, "expected 'channel.open'"), because: Self.cause(frame))
    }
    guard channels.count < channelMax else {
      let refusal = Refusal(
        ReplyCode.notAllowed,
        "number of channels opened (\(channels.count)) has reached the negotiated channel_max "
          + "(\(channelMax))")
      return fail(refusal, because: nil)
    }
    while places.count <= number { places.append(0) }
    lastGeneration &+= 1
    let id = ChannelID(number: number, generation: lastGeneration)
    channels.append(ServerChannel(id: id, client: client, bounds: configuration))
    places[Int(number)] = UInt16(channels.count)
    context.request(.openChannel, of: id)
    context.send(.channel(.openOk), on: number)
  }

  /// Where the channel with a number lies.
  func place(of number: UInt16) -> Int? {
    guard number < places.count, places[Int(number)] > 0 else { return nil }
    return Int(places[Int(number)]) - 1
  }

  /// Where a channel lies, unless it has ended.
  func place(of id: ChannelID) -> Int? {
    guard let place = place(of: id.number), channels[place].id == id,
      channels[place].phase == .open
    else { return nil }
    return place
  }

  /// Forgets a channel; the last one takes its place.
  mutating func remove(_ place: Int) {
    channels[place].abandon(&context)
    places[Int(channels[place].number)] = 0
    let last = channels.removeLast()
    guard place < channels.count else { return }
    channels[place] = last
    places[Int(last.number)] = UInt16(place + 1)
  }

  /// Goes on with the frames that waited, until one of them is a question again.
  mutating func resume(_ place: Int) {
    while phase == .open, channels[place].phase == .open, channels[place].question == nil,
      !context.isCongested, let next = channels[place].waiting.popFirst()
    {
      context.waiting -= next.weight
      handle(next.frame, weight: next.weight, at: place)
    }
  }

  /// Goes on with all channels, now that the client takes its bytes again.
  mutating func resumeChannels() {
    guard !context.isCongested, context.waiting > 0 else { return }
    var place = 0
    while place < channels.count {
      resume(place)
      place += 1
    }
  }
}
