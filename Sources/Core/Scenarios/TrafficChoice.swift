package import CanonicalJSON
import Environment
package import Harness

/// The traffic that a scenario's `traffic` key or the command line asks for; nil is not chosen.
package struct TrafficChoice: Hashable, Sendable {
  package var parameters = TrafficParameters()
  package var producers: Int?
  package var consumers: Int?
  package var resend: Bool?
  package var autoAck: Bool?
  package var transient: Bool?
  package var failover: Bool?
  package var stayConnected: Bool?
  package var bursts: Bursts?

  package static let producerCounts = 1...Traffic.maximumClients
  package static let consumerCounts = 0...Traffic.maximumClients

  package init() {}

  /// Reads the value of a scenario's `traffic` key.
  package init(_ reader: JSONReader) throws(JSONError) {
    try reader.rejectUnknownMembers(allowed: [
      "rate", "size", "producers", "consumers", "prefetch", "resend", "auto-ack", "transient",
      "failover", "stay-connected", "bursts",
    ])
    parameters.rate = try reader.optional("rate")?
      .parsed(by: TrafficParameters.rate(written:), expected: TrafficParameters.rateForms)
    parameters.size = try reader.optional("size")?
      .parsed(by: TrafficParameters.size(written:), expected: TrafficParameters.sizeForms)
    parameters.prefetch = try reader.optional("prefetch")?
      .parsed(by: TrafficParameters.prefetch(written:), expected: TrafficParameters.prefetchForms)
    producers = try reader.optional("producers")?.integer(in: Self.producerCounts)
    consumers = try reader.optional("consumers")?.integer(in: Self.consumerCounts)
    resend = try reader.optional("resend")?.bool()
    autoAck = try reader.optional("auto-ack")?.bool()
    transient = try reader.optional("transient")?.bool()
    failover = try reader.optional("failover")?.bool()
    stayConnected = try reader.optional("stay-connected")?.bool()
    if let given = try reader.optional("bursts") { bursts = try Self.readBursts(given) }
  }

  private static func readBursts(_ reader: JSONReader) throws(JSONError) -> Bursts {
    try reader.rejectUnknownMembers(allowed: ["interval", "before", "after"])
    let defaults = Bursts()
    let interval = try reader.optional("interval")?.time(atLeast: Bursts.shortestInterval)
    let before = try reader.optional("before")?.time()
    let after = try reader.optional("after")?.time()
    return Bursts(
      interval: interval ?? defaults.interval, before: before ?? defaults.before,
      after: after ?? defaults.after)
  }

  /// A key of this choice and a workload parameter among `settings` that decide the same thing.
  package func conflict(with settings: [ParameterChoice]) -> (key: TrafficKey, name: String)? {
    for key in TrafficKey.allCases where has(key) {
      if let name = key.parameter(among: settings) { return (key, name) }
    }
    return nil
  }

  private func has(_ key: TrafficKey) -> Bool {
    switch key {
    case .rate: parameters.rate != nil
    case .size: parameters.size != nil
    case .prefetch: parameters.prefetch != nil
    case .producers: producers != nil
    case .consumers: consumers != nil
    }
  }

  /// The JSON Schema of the `traffic` key.
  package static let schema: JSONValue = [
    "description": "The clients' rate, message size, numbers and delivery choices.",
    "type": "object", "additionalProperties": false,
    "properties": [
      "rate": quantity(
        #"^(unlimited|[0-9]*\.?[0-9]+ *(/s|/min)?)$"#,
        "Messages per second and queue, over all its producers; 0 or unlimited for a closed loop."),
      "size": quantity(
        #"^[0-9.]+ *[A-Za-z]*( *\.\. *[0-9.]+ *[A-Za-z]*)?$"#,
        "The message size, such as 4KiB, or an inclusive range such as 100..2000."),
      "producers": ScenarioSchema.integer(
        1...Int64(Traffic.maximumClients), "Publishers per queue, spread over the nodes."),
      "consumers": ScenarioSchema.integer(
        0...Int64(Traffic.maximumClients), "Consumers per queue, spread over the nodes."),
      "prefetch": quantity("^unlimited$", "Maximum unacked messages per consumer; 0 for no limit."),
      "resend": ScenarioSchema.flag("Publish a message again until it is confirmed."),
      "auto-ack": ScenarioSchema.flag("Consume with automatic acknowledgements."),
      "transient": ScenarioSchema.flag("Publish transient messages (delivery mode 1)."),
      "failover": ScenarioSchema.flag(
        "Reconnect to the next node, as with a host list or a load balancer."),
      "stay-connected": ScenarioSchema.flag(
        "A consumer that the broker cancels idles on its open channel."),
      "bursts": burstSchema,
    ],
  ]

  private static let burstSchema: JSONValue = [
    "description": "Dense publishing around fault steps and after elections.",
    "type": "object", "additionalProperties": false,
    "properties": [
      "interval": ScenarioSchema.reference(
        "time", "The mean time between publishes of one publisher (default: 10ms)."),
      "before": ScenarioSchema.reference("time", "Its length before a step (default: 100ms)."),
      "after": ScenarioSchema.reference(
        "time", "Its length after a step or an election (default: 200ms)."),
    ],
  ]

  private static func quantity(_ pattern: String, _ description: String) -> JSONValue {
    [
      "description": .string(description), "type": ["integer", "string"], "minimum": 0,
      "pattern": .string(pattern),
    ]
  }
}

/// The traffic choices that a workload parameter can also make.
package enum TrafficKey: String, Hashable, Sendable, CaseIterable {
  case rate, size, prefetch, producers, consumers

  private var parameterNames: [String] {
    switch self {
    case .rate: [TrafficParameters.intervalName]
    case .size: [TrafficParameters.smallestName, TrafficParameters.largestName]
    case .prefetch: [TrafficParameters.prefetchName]
    case .producers: ["publishers-per-node"]
    case .consumers: ["consumers-per-node", "getters-per-node", "contenders-per-node"]
    }
  }

  /// The name of the first of `settings` that makes this choice.
  package func parameter(among settings: [ParameterChoice]) -> String? {
    settings.compactMap { $0.canonicalName(among: parameterNames) }.first
  }
}

extension JSONReader {
  /// What `parse` makes of a whole number or a string.
  fileprivate func parsed<Value>(
    by parse: (String) -> Value?, expected: String
  ) throws(JSONError) -> Value {
    if case .integer(let number) = value, let found = parse(String(number)) { return found }
    if case .string(let text) = value, let found = parse(text) { return found }
    throw mismatch(expected: expected)
  }
}
