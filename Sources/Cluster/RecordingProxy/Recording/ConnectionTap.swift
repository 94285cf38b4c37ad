import Harness
import AMQP
import Applications
import Environment
import Operations

/// Turns the bytes of one connection into history events, and into the bytes to pass on.
///
/// After a malformed frame, both directions pass unread, so that the broker answers as it would
/// without the proxy. Another protocol is refused, because its deliveries would look like losses.
struct ConnectionTap {
  var filter = PointFilter()
  private let program: Int
  private let node: NodeID
  private var fromClient = FrameSplitter()
  private var fromBroker = FrameSplitter()
  private var channels: [UInt16: ChannelTap] = [:]
  private var expectedHeader = ProtocolHeader.bytes[...]
  private var frameMax = FrameSplitter().frameMax
  private var virtualHost = "/"
  private var isOpen = false
  /// Whether the program has asked to close it.
  private var isClosing = false
  private var isOpaque = false
  /// Whether the program has published or consumed on it.
  private var isWorking = false
  /// Whether it speaks another protocol, and has to be closed.
  private(set) var isRefused = false
  private var heartbeat = Duration.seconds(Int32.max)
  private var lastFromBroker = Instant.zero
  private var brokerError: String?

  init(program: Int, node: NodeID) { (self.program, self.node) = (program, node) }

  mutating func pass(_ bytes: [UInt8], isFromClient: Bool, _ run: inout Recording) -> [UInt8] {
    if isRefused { return [] }
    var splitter =
      isFromClient
      ? exchange(&fromClient, with: FrameSplitter()) : exchange(&fromBroker, with: FrameSplitter())
    if isOpaque { return splitter.rest + bytes }
    var output = WireWriter(capacity: bytes.count + bytes.count / 4)
    if !isFromClient { lastFromBroker = run.now }
    var input = bytes
    if isFromClient, !expectedHeader.isEmpty {
      let start = bytes.prefix(expectedHeader.count)
      guard expectedHeader.starts(with: start) else {
        refuse(opening: ProtocolHeader.bytes.dropLast(expectedHeader.count) + bytes, &run)
        return []
      }
      output.octets(start)
      input.removeFirst(start.count)
      expectedHeader.removeFirst(start.count)
    }
    splitter.frameMax = frameMax
    do throws(WireError) {
      try splitter.split(input) { bytes, frame in
        switch fate(of: bytes, frame, isFromClient: isFromClient, &run) {
        case .pass:
          if !take(bytes, frame, isFromClient: isFromClient, &output, &run) {
            output.octets(bytes[frame.range])
          }
        case .recordOnly:
          var lost = WireWriter()
          _ = take(bytes, frame, isFromClient: isFromClient, &lost, &run)
        case .replace(let methods):
          for method in methods { send(method, on: frame.channel, &output, &run) }
        case .drop: break
        }
      }
    } catch {
      giveUp("\(isFromClient ? "it" : "the broker") sent \(error.description)", &run)
      return output.bytes + splitter.rest
    }
    if isFromClient { fromClient = splitter } else { fromBroker = splitter }
    return output.bytes
  }

  private mutating func fate(
    of bytes: [UInt8], _ frame: FrameSplitter.Slice, isFromClient: Bool, _ run: inout Recording
  ) -> PointFilter.Fate {
    guard !run.points.planned.isEmpty, isOpen, program < run.judged else { return .pass }
    var reader = WireReader(bytes, in: frame.payload)
    let method = frame.type == FrameType.method ? try? Method(from: &reader) : nil
    return filter.fate(
      of: method, on: frame.channel, channels[frame.channel], isFromClient: isFromClient,
      program: program, &run)
  }

  /// The nack of a withheld publish, unless content is passing on its channel.
  mutating func takeNack(_ run: inout Recording) -> [UInt8] {
    var output = WireWriter()
    let nack = filter.takeNack { [channels, fromBroker] number, _ in
      guard let channel = channels[number], channel.closeCode == nil else { return false }
      return !channel.publisher.isInContent && !channel.consumer.isInContent
        && fromBroker.rest.isEmpty
    }
    if let nack { send(nack.method, on: nack.channel, &output, &run) }
    return output.bytes
  }

  /// Records and writes a method in the name of the broker.
  private mutating func send(
    _ method: Method, on number: UInt16, _ output: inout WireWriter, _ run: inout Recording
  ) {
    try? output.method(method, channel: number, frameMax: frameMax)
    take(method, on: number, isFromClient: false, &run)
  }

  /// Returns whether it has written a replacement for the frame.
  private mutating func take(
    _ bytes: [UInt8], _ frame: FrameSplitter.Slice, isFromClient: Bool, _ output: inout WireWriter,
    _ run: inout Recording
  ) -> Bool {
    if isOpaque { return false }
    let number = frame.channel
    do throws(WireError) {
      switch (frame.type, isFromClient) {
      case (FrameType.body, true):
        channels[number]?.publisher.take(body: bytes[frame.payload], &run)
      case (FrameType.body, false):
        channels[number]?.consumer.take(bodyBytes: frame.payload.count, &run)
      case (FrameType.header, true):
        let header = try RawContentHeader(bytes, frame)
        let room = frameMax - frame.range.count
        let ids = channels[number]?.publisher.take(header, room: room, &run) ?? []
        if !ids.isEmpty { header.write(adding: ids, to: &output) }
        return !ids.isEmpty
      case (FrameType.header, false):
        let header = try RawContentHeader(bytes, frame)
        let ids = header.writeWithoutIDs(to: &output)
        if channels[number]?.consumer.take(header, ids: ids, &run) == false {
          channels[number]?.publisher.takeReturn(of: ids, &run)
        }
        return true
      case (FrameType.method, _) where bytes[frame.payload].starts(with: [0, 10, 0, 11]):
        // An error in a login frame could show its password in a finding.
        var reader = WireReader(bytes, in: frame.payload)
        guard case .connection(.startOk(let greeting))? = try? Method(from: &reader),
          let login = run.logins.rewritten(greeting)
        else { return false }
        try output.method(.connection(.startOk(login)), channel: number, frameMax: frameMax)
        return true
      case (FrameType.method, _):
        var reader = WireReader(bytes, in: frame.payload)
        let method = try Method(from: &reader)
        // In a rehearsal, the script decides the types.
        if isFromClient, case .queue(.declare(let queue)) = method, run.migration == nil,
          let quorum = run.topology.rewritten(queue, in: virtualHost)
        {
          if queue.arguments["x-queue-type"] != nil {
            run.note(.declaresClassic, of: program, "it declared \(queue.queue) as a classic queue")
          }
          try output.method(.queue(.declare(quorum)), channel: number, frameMax: frameMax)
          take(.queue(.declare(quorum)), on: number, isFromClient: true, &run)
          return true
        }
        take(method, on: number, isFromClient: isFromClient, &run)
      default: break
      }
    } catch {
      giveUp("\(isFromClient ? "it" : "the broker") sent \(error.description)", &run)
    }
    return false
  }

  private mutating func take(
    _ method: Method, on number: UInt16, isFromClient: Bool, _ run: inout Recording
  ) {
    switch method {
    case .connection(.tuneOk(let limits)):
      frameMax = limits.frameMax == 0 ? 128 << 20 : min(Int(limits.frameMax), 128 << 20)
      if limits.heartbeat > 0 { heartbeat = .seconds(limits.heartbeat) }
    case .connection(.open(let name)):
      virtualHost = name
      if run.logins.missingVirtualHosts.contains(name) {
        run.note(.unsupported, of: program, "it opened the virtual host \(name)")
      }
    case .connection(.openOk) where !isOpen:
      isOpen = true
      run.programs[program].connections += 1
      run.programs[program].connectedAt = run.now
    case .connection(.close) where isFromClient:
      isClosing = brokerError == nil
      for number in Array(channels.keys) where brokerError == nil {
        channels[number]?.isClosing = true
      }
    case .connection(.close(let notice)):
      run.note(notice, of: program)
      brokerError = "the broker closed the connection: \(notice.replyText)"
    case .channel(.open), .channel(.closeOk):
      channels[number]?.close(because: "the channel was closed", &run)
      channels[number] =
        method == .channel(.open)
        ? ChannelTap(program: program, node: node, virtualHost: virtualHost) : nil
    default:
      if isFromClient {
        if !isWorking { noteWork(method, &run) }
        channels[number]?.takeFromClient(method, &run)
      } else {
        channels[number]?.takeFromBroker(method, &run)
      }
    }
  }

  private mutating func refuse(opening: [UInt8], _ run: inout Recording) {
    isRefused = true
    // A script that waits for the port to open may send an empty line.
    if opening.allSatisfy("\r\n".utf8.contains) { return }
    let subject =
      program < run.judged ? "program \(program + 1)" : "a setup, helper or generator command"
    let name = ForeignProtocol.name(ofOpening: opening)
    run.note(.unsupportedProtocol, of: program, "\(subject) connected with \(name)")
  }

  private mutating func noteWork(_ method: Method, _ run: inout Recording) {
    switch method {
    case .basic(.publish), .basic(.consume), .basic(.get):
      isWorking = true
      run.reach.beginWork(of: program, on: node)
    default: break
    }
  }

  private mutating func giveUp(_ reason: String, _ run: inout Recording) {
    run.findings.add(.malformedFrames, of: program == run.judged ? program - 1 : program, reason)
    // Its deliveries can no longer be seen, so they must not count as lost.
    for number in Array(channels.keys) {
      for case .consuming(let queue?) in channels[number]?.consumer.roles(at: run.now) ?? [] {
        channels[number]?.consumer.purge(queue, &run)
      }
    }
    close(byClient: true, &run)
  }

  /// A client that drops its own connection may have finished, unless the broker has gone silent.
  mutating func close(byClient: Bool, _ run: inout Recording) {
    let reason =
      brokerError
      ?? (byClient ? "the program closed its connection" : "its connection to \(node) was lost")
    for (_, var channel) in channels.sorted(by: { $0.key < $1.key }) {
      let isFailure =
        !byClient || brokerError != nil || run.now - lastFromBroker > heartbeat
        || run.programs[program].isInterrupted
      let mayHaveTimedOut = run.lastFault != nil && run.now - lastFromBroker > .seconds(1)
      if isFailure || mayHaveTimedOut {
        channel.interrupt(because: reason, isCertain: isFailure, &run)
      }
      channel.close(because: reason, &run)
    }
    if isOpen { run.programs[program].connections -= 1 }
    if isWorking {
      run.reach.endWork(of: program, on: node)
      if run.faults != nil, !byClient, !isClosing { run.reach.reach(program) }
    }
    (channels, isOpen, isOpaque, isWorking) = ([:], false, true, false)
  }
}
