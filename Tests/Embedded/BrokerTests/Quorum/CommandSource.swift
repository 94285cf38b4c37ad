import Broker
import Environment

/// Random commands as sessions, leaders and policies may bring them, repeated and late ones too.
struct CommandSource {
  private var generator: SeededGenerator
  private var sessions: [Session] = []
  private var sessionCount: UInt64 = 0
  private(set) var now = Instant.zero + .seconds(1)

  private struct Session {
    var id: SessionID
    var publishes: UInt64 = 0
    var consumers: UInt32 = 0
  }

  init(seed: UInt64) {
    generator = SeededGenerator(seed: seed)
  }

  mutating func chance(_ numerator: UInt64, _ denominator: UInt64) -> Bool {
    generator.chance(Ratio(numerator, in: denominator))
  }

  mutating func settings() -> QuorumSettings {
    var settings = QuorumSettings()
    settings.hasSingleActiveConsumer = chance(1, 3)
    if chance(1, 3) { settings.defaultDeliveryLimit = 2 }
    return settings
  }

  mutating func limits() -> QueueLimits {
    var limits = QueueLimits()
    if chance(1, 3) { limits.maxLength = generator.index(of: 40) }
    if chance(1, 4) { limits.maxBytes = generator.index(of: 80) }
    if chance(1, 2) { limits.overflow = .rejectPublish }
    if chance(1, 3) { limits.timeToLive = .nanoseconds(generator.index(of: 300)) }
    if chance(1, 4) { limits.expiry = .nanoseconds(generator.index(of: 300)) }
    if chance(1, 3) { limits.deliveryLimit = generator.index(of: 3) }
    let all = QueueLimits.DeadLettering.allCases
    limits.deadLettering = all[generator.index(of: all.count)]
    return limits
  }

  mutating func next() -> QuorumCommand {
    now = now + .nanoseconds(generator.draw(in: -2...10))
    if sessions.isEmpty || (sessions.count < 5 && chance(1, 60)) { return open() }
    let place = generator.index(of: sessions.count)
    let id = sessions[place].id
    switch generator.index(of: 1000) {
    case 0..<400: return publish(place)
    case 400..<450: return consume(place)
    case 450..<900: return answer(consumer(of: place))
    case 900..<920: return .cancel(consumer(of: place))
    case 920..<935: return .setPrefetch(consumer(of: place), UInt32(generator.index(of: 6)))
    case 935..<955: return .deadLettersConfirmed(numbers())
    case 955..<970: return .timeout
    case 970..<975: return .touch
    case 975..<980: return .configure(limits())
    case 980..<983: return .purge(id)
    case 983..<985: return .open(id)
    case 985..<990: return .nodeDown(id.node)
    case 990..<995: return .nodeUp(id.node)
    case 995:
      sessions.removeAll { $0.id.node == id.node }
      return .nodeRemoved(id.node)
    default:
      // Late commands of a closed session come now and then.
      if chance(2, 3) { sessions.remove(at: place) }
      return .close(id)
    }
  }

  private mutating func open() -> QuorumCommand {
    sessionCount += 1
    let id = SessionID(node: UInt32(generator.index(of: 3)), number: sessionCount)
    sessions.append(Session(id: id))
    return .open(id)
  }

  private mutating func publish(_ place: Int) -> QuorumCommand {
    var sequence = sessions[place].publishes + 1
    switch generator.index(of: 20) {
    case 0: sequence = max(1, sequence - min(sequence, generator.next() % 4))
    case 1: sequence += 1
    default: sessions[place].publishes = sequence
    }
    let size = generator.index(of: 5)
    let payload = (0..<size).map { UInt8(truncatingIfNeeded: sequence) &+ UInt8($0) }
    let timeToLive = chance(1, 5) ? Duration.nanoseconds(generator.index(of: 200)) : nil
    return .enqueue(
      sessions[place].id, sequence: sequence, payload: payload, timeToLive: timeToLive)
  }

  private mutating func consume(_ place: Int) -> QuorumCommand {
    var number = sessions[place].consumers + 1
    switch generator.index(of: 10) {
    case 0: number = max(1, number - 1)
    case 1: number += 1
    default: sessions[place].consumers = number
    }
    let id = ConsumerID(session: sessions[place].id, number: number)
    if chance(1, 2) { return .get(id) }
    return .consume(
      id, prefetch: UInt32(generator.index(of: 6)), priority: Int32(generator.index(of: 2)))
  }

  private mutating func consumer(of place: Int) -> ConsumerID {
    let newest = sessions[place].consumers
    let number = newest - min(newest, UInt32(generator.index(of: 4)))
    return ConsumerID(session: sessions[place].id, number: number)
  }

  private mutating func answer(_ id: ConsumerID) -> QuorumCommand {
    switch generator.index(of: 10) {
    case 0: .giveBack(id, numbers())
    case 1: .discard(id, numbers())
    default: .settle(id, numbers())
    }
  }

  private mutating func numbers() -> ClosedRange<UInt64> {
    let first = generator.draw(below: 60)
    return first...first + generator.draw(below: 1 << generator.draw(below: 7))
  }
}
