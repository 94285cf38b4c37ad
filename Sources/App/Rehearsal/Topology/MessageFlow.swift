import AMQP
import CanonicalJSON
import Configurations
import Environment
import Harness
import RecordingProxy

/// Where the messages of a topology must arrive: through exchanges, retry queues and shovels, in
/// queues that only a consumer empties.
struct MessageFlow: Sendable {
  /// A queue, in a virtual host of the export or of the stand-ins.
  struct Place: Hashable, Sendable {
    let vhost: String
    let name: String

    var label: String { InstallationItem.name(of: name, in: vhost) }
    var isStandIn: Bool { vhost == TestExport.standInVhost }
  }

  /// One way to publish.
  struct Route: Hashable, Sendable {
    let vhost: String
    /// Empty for the default exchange.
    let exchange: String
    let key: String
    var headers: FieldTable?

    var name: String {
      exchange.isEmpty
        ? "by name to " + Place(vhost: vhost, name: key).label
        : "\(Place(vhost: vhost, name: exchange).label) with the key \"\(key)\""
    }
  }

  private struct Exchange: RoutingExchange {
    let declaration: ExchangeDeclaration
    let alternateExchange: String?
    var bindings: [RoutingBinding] = []
  }

  /// What takes the messages out of a queue instead of a consumer. No key keeps the message's own.
  private struct Forwarding {
    let vhost: String
    let exchange: String
    let key: String?

    func route(key own: String, headers: FieldTable?) -> Route {
      Route(vhost: vhost, exchange: exchange, key: key ?? own, headers: headers)
    }
  }

  /// A copy in a queue that only a consumer empties, with the routing key that it has there.
  typealias Arrival = (place: Place, key: String)

  /// Bounds the routes through exchanges, so that each gets a message every few seconds.
  private static let maxBoundRoutes = 400
  /// Retry queues that lead to each other can multiply a message without any practical bound.
  private static let maxForwardings = 64

  /// One route per queue by its name, and one per binding, if they lead to a consumer.
  private(set) var routes: [Route] = []
  /// The routes that were left out, because their messages would be forwarded too often.
  private(set) var explodingRoutes: [Route] = []
  /// The durable queues apart from streams, and the stand-ins that shovels use.
  private(set) var places: [Place] = []
  /// What an unchanged client declares; nil for a stand-in.
  private(set) var arguments: [Place: FieldTable] = [:]
  private var numbers: [Place: UInt32] = [:]
  private var exchanges: [Place: Exchange] = [:]
  private var forwardings: [Place: [Forwarding]] = [:]
  private var rejections: [Place: Forwarding] = [:]
  private var bound: [Route] = []

  init(_ topology: MigrationTopology) {
    for queue in topology.queues where !queue.isTemporary && queue.type != .stream {
      let place = add(Place(vhost: queue.vhost, name: queue.name))
      arguments[place] = FieldTable(queue.entry["arguments"] ?? [:])
      guard !queue.deadLetterTargets.isEmpty,
        let exchange = queue.settings["dead-letter-exchange"]?.string
      else { continue }
      let way = Forwarding(
        vhost: queue.vhost, exchange: exchange,
        key: queue.settings["dead-letter-routing-key"]?.string)
      rejections[place] = way
      if queue.isRetryQueue { forwardings[place] = [way] }
    }
    for shovel in topology.links where !shovel.readsLocalExchange { add(shovel: shovel) }
    for exchange in topology.exchanges {
      exchanges[Place(vhost: exchange.vhost, name: exchange.name)] = Exchange(
        declaration: ExchangeDeclaration(
          exchange: exchange.name, type: exchange.type, isInternal: exchange.isInternal),
        alternateExchange: exchange.alternate)
    }
    for binding in topology.bindings { add(binding) }
    addRoutes()
  }

  private mutating func addRoutes() {
    let named = places.filter { !$0.isStandIn || forwardings[$0] != nil }.map {
      Route(vhost: $0.vhost, exchange: "", key: $0.name)
    }
    let limit = named.count + Self.maxBoundRoutes
    for route in named + bound.uniqued() where routes.count + explodingRoutes.count < limit {
      var budget = Self.maxForwardings
      let found = arrivals(of: route, passed: [], budget: &budget)
      if budget < 0 {
        explodingRoutes.append(route)
      } else if found?.isEmpty != true {
        routes.append(route)
      }
    }
  }

  private mutating func add(_ place: Place) -> Place {
    numbers[place] = UInt32(places.count)
    places.append(place)
    return place
  }

  private mutating func add(shovel: MigrationLink) {
    guard let source = shovel.source, let destination = shovel.destination else { return }
    func standIn(_ end: MigrationLink.End) -> Place {
      Place(vhost: TestExport.standInVhost, name: end.queue ?? "")
    }
    let from =
      source.vhost.map { Place(vhost: $0, name: source.queue ?? "") } ?? add(standIn(source))
    let vhost = destination.vhost ?? add(standIn(destination)).vhost
    let forwarding = Forwarding(
      vhost: vhost, exchange: destination.queue == nil ? destination.exchange ?? "" : "",
      key: destination.queue ?? destination.key)
    forwardings[from, default: []].append(forwarding)
  }

  private mutating func add(_ binding: MigrationTopology.Binding) {
    let source = Place(vhost: binding.vhost, name: binding.source)
    let number = numbers[Place(vhost: binding.vhost, name: binding.destination)]
    let arguments = FieldTable(binding.arguments)
    // A binding to a queue that is not followed still keeps a message from the alternate exchange.
    exchanges[source]?.bindings.append(
      RoutingBinding(
        key: binding.key, arguments: arguments,
        target: binding.isToQueue ? .queue(number ?? .max) : .exchange(binding.destination)))
    guard let declaration = exchanges[source]?.declaration, !declaration.isInternal,
      DecimalNumbers.unmarking(binding.arguments.bytes()) == binding.arguments.bytes()
    else { return }
    var route = Route(vhost: binding.vhost, exchange: binding.source, key: binding.key)
    if declaration.type == "topic" {
      let words = binding.key.fields(separatedBy: ".", omittingEmpty: false)
      let key = words.map { $0 == "*" || $0 == "#" ? "any" : $0 }.joined(separator: ".")
      route = Route(vhost: binding.vhost, exchange: binding.source, key: key)
    } else if declaration.type == "headers" {
      route.headers = FieldTable(arguments.entries.filter { $0.name != "x-match" })
    }
    bound.append(route)
  }

  /// The queues that need a consumer.
  var consumed: [Place] { places.filter { forwardings[$0] == nil } }

  /// Whether a message that a consumer rejects in this queue goes to another one.
  func keepsRejections(of place: Place) -> Bool { rejections[place] != nil }

  /// A queue appears once for each copy. Nil if several shovels or a TTL compete for a message, or
  /// if it is forwarded too often.
  func destinations(of route: Route) -> [Place]? { arrivals(of: route)?.map(\.place) }

  /// Where a message ends that is routed into this queue.
  func arrivals(entering place: Place, key: String, headers: FieldTable?) -> [Arrival]? {
    var budget = Self.maxForwardings
    return arrivals(entering: place, key: key, headers: headers, passed: [], budget: &budget)
  }

  /// Where a message ends that a consumer of this queue rejects.
  func arrivals(rejectedIn place: Place, key: String, headers: FieldTable?) -> [Arrival]? {
    rejections[place].flatMap { arrivals(of: $0.route(key: key, headers: headers)) }
  }

  private func arrivals(of route: Route) -> [Arrival]? {
    var budget = Self.maxForwardings
    return arrivals(of: route, passed: [], budget: &budget)
  }

  private func arrivals(
    entering place: Place, key: String, headers: FieldTable?, passed: [Place], budget: inout Int
  ) -> [Arrival]? {
    guard let ways = forwardings[place] else { return [(place, key)] }
    budget -= 1
    guard ways.count == 1, budget >= 0 else { return nil }
    return arrivals(
      of: ways[0].route(key: key, headers: headers), passed: passed + [place], budget: &budget)
  }

  private func arrivals(of route: Route, passed: [Place], budget: inout Int) -> [Arrival]? {
    let reached = Exchange.route(key: route.key, headers: route.headers, through: route.exchange) {
      exchanges[Place(vhost: route.vhost, name: $0)]
    } queue: {
      numbers[Place(vhost: route.vhost, name: $0)]
    }
    var found: [Arrival] = []
    // RabbitMQ drops a message that expires its way back into a queue.
    for place in (reached ?? []).filter({ $0 != .max }).map({ places[Int($0)] })
    where !passed.contains(place) {
      guard
        let further = arrivals(
          entering: place, key: route.key, headers: route.headers, passed: passed, budget: &budget)
      else { return nil }
      found += further
    }
    return found
  }
}
