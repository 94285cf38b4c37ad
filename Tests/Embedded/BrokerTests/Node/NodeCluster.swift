import AMQP
import Broker
import Environment
import Testing

/// Nodes and clients in virtual time, connected by arrays.
struct NodeCluster {
  struct Seat {
    let name: String
    var node: BrokerNode?
    var disk = SimulatedDisk()
    /// Counts its starts; what belongs to an earlier one gets lost.
    var life = 0
    var answers: [UInt64: ControlAnswer] = [:]
    /// The connections that the node does not want to be read.
    var paused: Set<ClientLink> = []
    /// What has come on them meanwhile.
    var unread: [ClientLink: [UInt8]] = [:]
    var peerBytesSent = 0
    var peerBytesReceived = 0
  }

  struct Guest {
    var session: SessionMachine
    /// Where it connects.
    var seat: Int
    /// Its connection, and the life of the node at the other end.
    var link: (number: UInt64, life: Int)?
    var timer: Instant?
    var events: [ChannelEvent] = []
    var tokens: UInt64 = 0
    var outcomes: [UInt64: CommandOutcome] = [:]
  }

  private enum Happening {
    case input(seat: Int, life: Int, NodeInput)
    /// Something on the connection of two nodes, of which there were so many before.
    case peer(from: Int, to: Int, connection: Int, [UInt8])
    case bytes(guest: Int, link: UInt64, [UInt8])
    case closed(guest: Int, link: UInt64)
    case connected(guest: Int)
  }

  private(set) var now = Instant.zero
  var seats: [Seat]
  private(set) var guests: [Guest] = []
  var generator: SeededGenerator
  /// How long a sync takes.
  var syncTime = Duration.milliseconds(1)
  private var happenings: [(at: Instant, order: Int, what: Happening)] = []
  private var lastOrder = 0
  private var lastLink: UInt64 = 0
  /// For each pair, the lower seat first, its connection; nil while it is cut.
  private var connections: [Int: Int] = [:]
  private var lastConnection = 0
  private var cuts: Set<Int> = []
  /// The frames that wait on stalled links, by sender and receiver.
  private var stalled: [[Int]: [Happening]] = [:]
  private let configure: (inout NodeConfiguration) -> Void
  private(set) var logs: [String] = []
  /// Of each node, in bytes.
  private let memoryLimit: Int
  /// How many bytes the longest message between nodes had.
  private(set) var longestFrame = 0

  init(
    _ count: Int = 3, seed: UInt64 = 1, planted: PlantedBugs = [], memoryLimit: Int = .max,
    configure: @escaping (inout NodeConfiguration) -> Void = { _ in }
  ) throws {
    self.configure = configure
    self.memoryLimit = memoryLimit
    seats = (1...count).map { Seat(name: "n\($0)") }
    generator = SeededGenerator(seed: seed)
    for seat in seats.indices { try start(seat, planted) }
  }

  // MARK: - Nodes

  mutating func start(_ seat: Int, _ planted: PlantedBugs = []) throws {
    var configuration = NodeConfiguration(name: seats[seat].name, cluster: seats.map(\.name))
    configuration.planted = planted
    configuration.segmentSize = 1 << 20
    configuration.memoryLimit = memoryLimit
    configure(&configuration)
    seats[seat].life += 1
    var actions: [NodeAction] = []
    let own = SeededGenerator(seed: generator.next())
    seats[seat].node = BrokerNode(
      configuration, recovered: try seats[seat].disk.recover(), generator: own, at: now,
      into: &actions)
    carryOut(actions, seat)
    for other in seats.indices where other != seat && seats[other].node != nil {
      connect(seat, other)
    }
  }

  /// Power is lost, or only the process; clients notice at once.
  mutating func kill(_ seat: Int, losesPower: Bool = true) {
    seats[seat].node = nil
    seats[seat].paused = []
    if losesPower { seats[seat].disk.crash(keeping: generator.index(of: 40)) }
    for other in seats.indices where other != seat { disconnect(seat, other) }
    for guest in guests.indices where guests[guest].seat == seat {
      if let link = guests[guest].link { later(.closed(guest: guest, link: link.number)) }
    }
  }

  /// The node begins without anything.
  mutating func wipe(_ seat: Int) {
    seats[seat].disk = SimulatedDisk()
  }

  mutating func cut(_ first: Int, _ second: Int) {
    cuts.insert(pair(first, second))
    disconnect(first, second)
  }

  mutating func heal() {
    cuts = []
    for first in seats.indices { for second in 0..<first { connect(first, second) } }
  }

  /// Holds back the frames in one direction; the connection stays up.
  mutating func stall(from: Int, to: Int) {
    stalled[[from, to]] = []
  }

  mutating func resume(from: Int, to: Int) {
    let frames = stalled.removeValue(forKey: [from, to]) ?? []
    for frame in frames { happen(frame) }
  }

  private func pair(_ first: Int, _ second: Int) -> Int {
    min(first, second) * 100 + max(first, second)
  }

  private mutating func connect(_ first: Int, _ second: Int) {
    let pair = pair(first, second)
    guard !cuts.contains(pair), connections[pair] == nil, seats[first].node != nil,
      seats[second].node != nil
    else { return }
    lastConnection += 1
    connections[pair] = lastConnection
    give(first, .peerConnected(seats[second].name))
    give(second, .peerConnected(seats[first].name))
  }

  private mutating func disconnect(_ first: Int, _ second: Int) {
    guard connections.removeValue(forKey: pair(first, second)) != nil else { return }
    give(first, .peerLost(seats[second].name))
    give(second, .peerLost(seats[first].name))
  }

  /// Tells a node something now.
  mutating func give(_ seat: Int, _ inputs: NodeInput...) { give(seat, inputs) }

  private mutating func give(_ seat: Int, _ inputs: [NodeInput]) {
    var actions: [NodeAction] = []
    seats[seat].node?.receive(inputs, at: now, into: &actions)
    carryOut(actions, seat)
  }

  private mutating func carryOut(_ actions: [NodeAction], _ seat: Int) {
    let life = seats[seat].life
    for action in actions {
      switch action {
      case .sendToClient(let link, let bytes):
        later(.input(seat: seat, life: life, .clientTook(link, bytes: bytes.count)))
        guard let guest = guest(of: link, seat) else { continue }
        later(.bytes(guest: guest, link: link.number, Array(bytes)))
      case .closeClient(let link):
        if let guest = guest(of: link, seat) { later(.closed(guest: guest, link: link.number)) }
      case .sendToPeer(let name, let bytes):
        longestFrame = max(longestFrame, bytes.count)
        guard let other = seats.firstIndex(where: { $0.name == name }),
          let connection = connections[pair(seat, other)]
        else { continue }
        seats[seat].peerBytesSent += bytes.count
        seats[other].peerBytesReceived += bytes.count
        later(.peer(from: seat, to: other, connection: connection, bytes))
      case .closePeer(let name):
        Issue.record("\(seats[seat].name) does not understand \(name)")
      case .disk(let action):
        guard let event = seats[seat].disk.perform(action) else { continue }
        later(.input(seat: seat, life: life, .disk(event)), after: syncTime)
      case .answer(let number, let answer): seats[seat].answers[number.number] = answer
      case .log(_, let words):
        logs.append("\(now.nanoseconds / 1_000) \(seats[seat].name): \(words)")
      case .pauseClient(let link): seats[seat].paused.insert(link)
      case .resumeClient(let link):
        seats[seat].paused.remove(link)
        guard let bytes = seats[seat].unread.removeValue(forKey: link) else { continue }
        later(.input(seat: seat, life: life, .clientSent(link, bytes)))
      }
    }
  }

  private func guest(of link: ClientLink, _ seat: Int) -> Int? {
    guests.firstIndex {
      $0.seat == seat && $0.link?.number == link.number && $0.link?.life == seats[seat].life
    }
  }

  func control(_ seat: Int, _ request: ControlRequest) -> ControlAnswer? {
    var copy = self
    copy.give(seat, .control(ControlNumber(0), request))
    return copy.seats[seat].answers[0]
  }

  func report(_ queue: String, _ seat: Int) -> QueueReport? {
    guard case .queues(let reports)? = control(seat, .queues([queue], withDigests: true))
    else { return nil }
    return reports.first
  }

  /// The seat that leads a queue, as the seats that run see it.
  func leader(of queue: String) -> Int? {
    for seat in seats.indices where seats[seat].node != nil {
      guard let name = report(queue, seat)?.leader else { continue }
      return seats.firstIndex { $0.name == name }
    }
    return nil
  }

  // MARK: - Clients

  mutating func addGuest(at seat: Int, _ configuration: SessionConfiguration = .init()) -> Int {
    guests.append(Guest(session: SessionMachine(configuration), seat: seat))
    let guest = guests.count - 1
    feed(guest, .start)
    run(for: .seconds(10)) { $0.guests[guest].session.isOpen }
    return guest
  }

  mutating func move(_ guest: Int, to seat: Int) {
    guests[guest].seat = seat
  }

  mutating func feed(_ guest: Int, _ input: SessionInput) {
    for action in guests[guest].session.receive(input, at: now) {
      let seat = guests[guest].seat
      switch action {
      case .connect: later(.connected(guest: guest))
      case .write(let bytes):
        guard let link = guests[guest].link else { continue }
        if seats[seat].paused.contains(ClientLink(link.number)) {
          seats[seat].unread[ClientLink(link.number), default: []] += bytes
          continue
        }
        later(
          .input(seat: seat, life: link.life, .clientSent(ClientLink(link.number), bytes)))
      case .disconnect:
        guard let link = guests[guest].link else { continue }
        guests[guest].link = nil
        later(.input(seat: seat, life: link.life, .clientLost(ClientLink(link.number))))
      case .setTimer(let instant): guests[guest].timer = instant
      case .event(let event, _):
        guests[guest].events.append(event)
        if case .completed(let token, let outcome) = event {
          guests[guest].outcomes[token] = outcome
        }
      }
    }
  }

  mutating func submit(_ guest: Int, _ operation: ChannelOperation) -> UInt64 {
    guests[guest].tokens += 1
    let token = guests[guest].tokens
    feed(guest, .submit(ChannelCommand(token: token, operation)))
    return token
  }

  /// Does something and waits for its outcome.
  mutating func perform(
    _ guest: Int, _ operation: ChannelOperation, within limit: Duration = .seconds(30)
  ) -> CommandOutcome? {
    let token = submit(guest, operation)
    run(for: limit) { $0.guests[guest].outcomes[token] != nil }
    return guests[guest].outcomes[token]
  }

  /// Declares a queue; anything but declare-ok fails the test.
  mutating func declare(
    _ queue: QueueDeclaration, by guest: Int, sourceLocation: SourceLocation = #_sourceLocation
  ) {
    let outcome = perform(guest, .declare(queue))
    if case .ok(.declared)? = outcome { return }
    Issue.record("\(queue.queue): \(String(describing: outcome))", sourceLocation: sourceLocation)
  }

  func deliveries(_ guest: Int) -> [ChannelDelivery] {
    guests[guest].events.compactMap {
      if case .delivered(let delivery) = $0 { delivery } else { nil }
    }
  }

  /// What a client has got by asking, in that order.
  func fetched(_ guest: Int) -> [DeliveryReference] {
    guests[guest].outcomes.sorted { $0.key < $1.key }.compactMap {
      if case .ok(.message(let message)) = $0.value { message.reference } else { nil }
    }
  }

  // MARK: - Time

  private mutating func later(_ what: Happening, after delay: Duration = .microseconds(100)) {
    lastOrder += 1
    let entry = (at: now + delay, order: lastOrder, what: what)
    let place = happenings.lastIndex { $0.at <= entry.at }.map { $0 + 1 } ?? 0
    happenings.insert(entry, at: place)
  }

  /// Lets time pass until a condition holds, or for so long; says whether it holds.
  @discardableResult
  mutating func run(
    for limit: Duration, until condition: (NodeCluster) -> Bool = { _ in false }
  ) -> Bool {
    let end = now + limit
    var look = now
    while true {
      var next = happenings.first?.at ?? .never
      for seat in seats { if let tick = seat.node?.nextTick { next = min(next, tick) } }
      for guest in guests { if let timer = guest.timer { next = min(next, timer) } }
      // To look costs more than a step.
      if now >= look || next > look {
        if condition(self) { return true }
        look = max(now, next) + .milliseconds(1)
      }
      if next > end {
        now = end
        return condition(self)
      }
      now = max(now, next)
      step()
    }
  }

  private mutating func step() {
    if let first = happenings.first, first.at <= now {
      happenings.removeFirst()
      return happen(first.what)
    }
    for guest in guests.indices {
      guard let timer = guests[guest].timer, timer <= now else { continue }
      guests[guest].timer = nil
      feed(guest, .timer)
    }
    for seat in seats.indices {
      guard let tick = seats[seat].node?.nextTick, tick <= now else { continue }
      give(seat, .tick)
    }
  }

  private mutating func happen(_ what: Happening) {
    switch what {
    case .input(let seat, let life, let input):
      guard seats[seat].life == life, seats[seat].node != nil else { return }
      var inputs = [input]
      // What comes at one time is told at one time, as a loop over sockets does.
      while let next = happenings.first, next.at <= now,
        case .input(seat, life, let other) = next.what
      {
        happenings.removeFirst()
        inputs.append(other)
      }
      for case .disk(.synced(let file)) in inputs { seats[seat].disk.sync(file) }
      give(seat, inputs)
    case .peer(let from, let to, let connection, let bytes):
      guard stalled[[from, to]] == nil else {
        stalled[[from, to]]?.append(what)
        return
      }
      if connections[pair(from, to)] == connection { give(to, .peerSent(seats[from].name, bytes)) }
    case .bytes(let guest, let link, let bytes):
      if guests[guest].link?.number == link { feed(guest, .bytes(bytes)) }
    case .closed(let guest, let link):
      guard guests[guest].link?.number == link else { return }
      guests[guest].link = nil
      feed(guest, .connectionClosed("closed"))
    case .connected(let guest):
      let seat = guests[guest].seat
      guard seats[seat].node != nil else { return feed(guest, .connectFailed("refused")) }
      lastLink += 1
      guests[guest].link = (lastLink, seats[seat].life)
      give(seat, .clientConnected(ClientLink(lastLink)))
      feed(guest, .connected)
    }
  }
}
