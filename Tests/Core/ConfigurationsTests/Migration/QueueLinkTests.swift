import CanonicalJSON
import Configurations
import Testing

@Suite struct QueueLinkTests: ExportBuilding {
  private func links(
    _ sources: [JSONValue] = [], policies: [JSONValue] = [], parameters: [JSONValue] = []
  ) throws -> [String] {
    let exchanges: JSONValue = [
      ["name": "events", "type": "topic", "arguments": ["alternate-exchange": "amq.fanout"]],
      ["name": "orders", "type": "direct"],
    ]
    let bindings: JSONValue = [
      binding("events", "order.#", "orders", of: "exchange"), binding("events", "*.paid", "audit"),
      binding("orders", "order.paid", "paid"), binding("orders", "order", "new"),
      binding("amq.fanout", "", "rest"),
    ]
    let rest = [
      JSONMember("exchanges", exchanges), JSONMember("bindings", bindings),
      JSONMember("parameters", .array(parameters)),
    ]
    let queues = ["audit", "paid", "new", "rest"].map { queue($0) } + sources
    return try inventory(queues, policies: policies, rest: rest).survey.links.map {
      "\($0.name): \($0.queues.joined(separator: " "))"
    }
  }

  @Test(arguments: [
    ("events", "order.paid", "audit paid"), ("events", "order", "new"), ("events", "other", "rest"),
    ("events", nil, "audit new paid rest"), ("", "paid", "paid"),
  ])
  func deadLettersFollowTheBindings(exchange: String, key: String?, targets: String) throws {
    let arguments: JSONValue = [
      "x-dead-letter-exchange": .string(exchange), "x-dead-letter-routing-key": .optionalText(key),
    ]
    #expect(try links([queue("retry", arguments)]) == ["retry: \(targets)"])
  }

  @Test func aPolicyCanDeadLetterToo() throws {
    let policies = [policy("p", "^r.$", ["dead-letter-exchange": "orders"])]
    #expect(try links([queue("r1"), queue("r2")], policies: policies) == ["r1, r2: new paid"])
  }

  @Test(arguments: [
    (#""src-queue": "paid", "dest-queue": "elsewhere""#, "paid"),
    (#""src-uri": "amqp://h/a%20b", "src-queue": "paid""#, "paid@a b"),
    (#""dest-uri": ["amqp://"], "dest-exchange": "orders", "dest-exchange-key": "order""#, "new"),
    (#""src-address": "/queues/audit""#, "audit"), (#""src-exchange": "events""#, ""),
  ])
  func aShovelNamesTheQueuesAtItsEnds(value: String, queues: String) throws {
    let shovel = try JSONValue(
      parsing: #"{"component": "shovel", "name": "s", "value": {\#(value)}}"#)
    #expect(
      try links([["name": "paid", "vhost": "a b"]], parameters: [shovel]) == ["s: \(queues)"])
  }

  @Test func anUpstreamNamesTheQueuesThatItFeeds() throws {
    let upstreams = ["a", "b", "c"].map { name -> JSONValue in
      ["component": "federation-upstream", "name": .string(name)]
    }
    let set: JSONValue = [
      "component": "federation-upstream-set", "name": "s", "value": [["upstream": "b"]],
    ]
    let policies = [
      policy("q", "^audit", ["federation-upstream": "a"]),
      policy("x", "^orders", ["federation-upstream-set": "s"]),
    ]
    #expect(
      try links(policies: policies, parameters: upstreams + [set]) == [
        "a: audit", "b: new paid", "c: ", "q: ", "x: ",
      ])
  }
}
