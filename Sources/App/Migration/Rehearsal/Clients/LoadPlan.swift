import AMQP
import CanonicalJSON
import Configurations
import Environment
import Harness
import Procedures
import RecordingProxy

/// What the generated clients publish and consume. Without a migration, none of it would be lost.
struct LoadPlan: Sendable {
  /// One way to publish.
  struct Route: Hashable, Sendable {
    let vhost: String
    /// Empty for the default exchange.
    let exchange: String
    let key: String
    var headers: FieldTable?

    var name: String {
      exchange.isEmpty
        ? "by name to " + QueueName(vhost: vhost, name: key).label
        : "\(QueueName(vhost: vhost, name: exchange).label) with the key \"\(key)\""
    }
  }

  /// The queues through which retry queues and shovels take a message.
  struct Path: Sendable {
    var passed: [QueueName] = []
    /// Those with a consumer.
    var ends: [QueueName] = []
  }

  /// A route, and what becomes of its messages.
  struct Stream: Sendable {
    let route: Route
    let path: Path
    /// Whether it leads straight into one queue with a consumer.
    let isDirect: Bool
    /// Where that consumer's rejections go; nil if it must not reject.
    let rejection: Path?
    var interval = Duration.zero
    /// How many messages it sends at the start.
    var backlog = 0
  }

  /// Bounds the routes through exchanges, so that each gets a message every few seconds.
  private static let maxBoundRoutes = 400
  /// The most messages in all full queues together.
  private static let maxFill = 20_000

  private(set) var streams: [Stream] = []
  /// The routes on which a message would be dropped, or would reach a queue twice.
  private(set) var unusedRoutes: [Route] = []
  private(set) var queues: [QueueName: LoadQueue] = [:]
  private(set) var consumed: [QueueName] = []
  /// The queues that reject publishes at a limit, and are not full.
  private(set) var unfilled: [QueueName] = []
  /// The queues with a binding whose messages would reach no queue as dead letters.
  private(set) var droppingDeadLetters: Set<QueueName> = []
  private let backlog: Int
  /// The queues that a TTL or a shovel empties.
  private let forwarding: Set<QueueName>

  init(
    _ topology: MigrationTopology, setup: MigrationSetup, routes: RouteMap, rate: Int, backlog: Int
  ) {
    self.backlog = backlog
    let followed = topology.followedQueues
    forwarding = Set(
      followed.filter(\.isRetryQueue).map(\.qualifiedName) + setup.shovels.map(\.source))
    let usable = topology.bindings.filter {
      DecimalNumbers.unmarking($0.arguments.bytes()) == $0.arguments.bytes()
    }
    let bindings = Dictionary(grouping: usable.filter(\.isToQueue)) {
      QueueName(vhost: $0.vhost, name: $0.destination)
    }
    let standIns = setup.application.definitions.virtualHosts
      .filter { $0.name == TestExport.standInVhost }.flatMap(\.queues)
      .map { LoadQueue(standIn: QueueName(vhost: TestExport.standInVhost, name: $0.name)) }
    let all = followed.map { LoadQueue($0, bindings: bindings[$0.qualifiedName] ?? []) } + standIns
    for queue in all { queues[queue.name] = queue }
    consumed = all.map(\.name).filter { !forwarding.contains($0) }
    let named = all.map(\.name).filter { !$0.isStandIn || forwarding.contains($0) }.map {
      Route(vhost: $0.vhost, exchange: "", key: $0.name)
    }
    var routes = routes
    let bound = Self.routes(through: usable, of: topology).uniqued()
    for route in named + bound where streams.count < named.count + Self.maxBoundRoutes {
      add(route, &routes)
    }
    chooseFullQueues(notAmong: Set(followed.flatMap(\.deadLetterTargets)))
    pace(at: rate)
  }

  private static func routes(
    through bindings: [MigrationTopology.Binding], of topology: MigrationTopology
  ) -> [Route] {
    let exchanges = Dictionary(grouping: topology.exchanges) { [$0.vhost, $0.name] }
    return bindings.compactMap { binding in
      guard let exchange = exchanges[[binding.vhost, binding.source]]?.first, !exchange.isInternal
      else { return nil }
      var words = binding.key.fields(separatedBy: ".", omittingEmpty: false)
      if exchange.type == "topic" { words = words.map { $0 == "*" || $0 == "#" ? "any" : $0 } }
      var route = Route(
        vhost: binding.vhost, exchange: binding.source, key: words.joined(separator: "."))
      if exchange.type == "headers" {
        route.headers = FieldTable(
          FieldTable(binding.arguments).entries.filter { $0.name != "x-match" })
      }
      return route
    }
  }

  private mutating func add(_ route: Route, _ routes: inout RouteMap) {
    let first = routes.queues(
      forKey: route.key, headers: route.headers, through: route.exchange, in: route.vhost)
    if first.isEmpty { return }
    for queue in first where !route.exchange.isEmpty || queues[queue]?.bindings.isEmpty == true {
      let next = routes.next(after: queue, key: route.key, headers: route.headers)
      if next?.queues.isEmpty == true { droppingDeadLetters.insert(queue) }
    }
    var whole = Path()
    for queue in first {
      guard let path = path(into: [queue], key: route.key, route.headers, &routes) else {
        return unusedRoutes.append(route)
      }
      whole.passed += path.passed
      whole.ends += path.ends
    }
    let isDirect = first.count == 1 && whole.passed.isEmpty
    let next = routes.next(after: first[0], key: route.key, headers: route.headers)
    let rejection = next.flatMap { next in
      isDirect ? path(into: next.queues, key: next.key, route.headers, &routes) : nil
    }
    streams.append(Stream(route: route, path: whole, isDirect: isDirect, rejection: rejection))
  }

  /// Nil if a copy is dropped on the way. It visits each queue once, and is also nil if two copies
  /// meet, because a duplicate of one could then hide the loss of the other.
  private func path(
    into first: [QueueName], key: String, _ headers: FieldTable?, _ routes: inout RouteMap
  ) -> Path? {
    var path = Path()
    var seen: Set<QueueName> = []
    var pending = [(queues: first, key: key)]
    while let (reached, key) = pending.popLast() {
      if reached.isEmpty { return nil }
      for queue in reached {
        guard seen.insert(queue).inserted, queues[queue]?.capacity != 0 else { return nil }
        guard forwarding.contains(queue) else {
          path.ends.append(queue)
          continue
        }
        path.passed.append(queue)
        pending.append(routes.next(after: queue, key: key, headers: headers) ?? ([], key))
      }
    }
    return path
  }

  /// The smallest come first. A queue that gets dead letters or a shovel's messages would drop or
  /// hold up those if it were full.
  private mutating func chooseFullQueues(notAmong deadLetterTargets: Set<String>) {
    let fed = Set(streams.filter { !$0.path.passed.isEmpty }.flatMap(\.path.ends))
    let rejecting = consumed.compactMap { name in queues[name]?.fill.map { (name: name, fill: $0) }
    }
    var room = backlog == 0 ? 0 : Self.maxFill
    for (name, fill) in rejecting.sorted(by: { $0.fill < $1.fill }) {
      guard fill <= room, queues[name]?.ttl == nil, !fed.contains(name),
        !deadLetterTargets.contains(name.label)
      else {
        unfilled.append(name)
        continue
      }
      room -= fill
      queues[name]?.isFull = true
    }
  }

  /// A retry queue with a limit gets only what fills half of it within its TTL.
  private mutating func pace(at rate: Int) {
    func passed(by stream: Stream) -> [QueueName] {
      stream.path.passed + (stream.rejection?.passed ?? [])
    }
    let users = Dictionary(grouping: streams.flatMap(passed), by: \.self).mapValues(\.count)
    for (index, stream) in streams.enumerated() {
      let limited = passed(by: stream).compactMap { name -> Duration? in
        guard let capacity = queues[name]?.capacity else { return nil }
        return (queues[name]?.ttl ?? .seconds(1)) * 2 * (users[name] ?? 1) / capacity
      }
      streams[index].interval = (limited + [.seconds(streams.count) / rate]).max() ?? .zero
      guard stream.route.exchange.isEmpty else { continue }
      if stream.isDirect {
        let (wanted, interval) = (backlog, streams[index].interval)
        queues[stream.path.ends[0]]?.keepBacklog(of: wanted, fedEvery: interval)
      }
      let all = (stream.path.passed + stream.path.ends).compactMap { queues[$0] }
      if stream.isDirect {
        streams[index].backlog = all[0].isFull ? all[0].fill ?? 0 : all[0].backlog
      } else if all.allSatisfy({ $0.capacity ?? .max > backlog * 10 }) {
        streams[index].backlog = backlog
      }
    }
  }

  /// How it differs from the user's traffic.
  var notes: [String] {
    let full = consumed.filter { queues[$0]?.isFull == true }
    let lists = [
      ("These queues were full at the start of each step", full.map(\.label)),
      ("These queues reject publishes at a limit, and were not full", unfilled.map(\.label)),
      (
        "Clients did not use these routes, because their messages would be dropped or would reach "
          + "a queue twice", unusedRoutes.map(\.name)
      ),
    ]
    return lists.filter { !$0.1.isEmpty }.map { "\($0.0): \($0.1.abridged)." }
  }
}
