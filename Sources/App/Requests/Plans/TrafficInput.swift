import Planning
import Program
import Scenarios

/// The options that shape the clients' traffic; they override the scenario's.
package struct TrafficInput: Equatable, Sendable {
  package var rate: String?
  package var size: String?
  package var producers: Int?
  package var consumers: Int?
  package var prefetch: String?
  package var resend: Bool?
  package var autoAck: Bool?
  package var transient: Bool?
  package var failover: Bool?
  package var stayConnected: Bool?

  package init() {}

  /// Applies these options. `settings` are the values of `--set`, which must not contradict them.
  func apply(to options: inout PlanOptions, settings: [ParameterChoice] = []) throws {
    var choice = TrafficChoice()
    choice.parameters.rate = try Self.parse(
      "--rate", rate, by: TrafficParameters.rate(written:), TrafficParameters.rateForms)
    choice.parameters.size = try Self.parse(
      "--size", size, by: TrafficParameters.size(written:), TrafficParameters.sizeForms)
    choice.parameters.prefetch = try Self.parse(
      "--prefetch", prefetch, by: TrafficParameters.prefetch(written:),
      TrafficParameters.prefetchForms)
    choice.producers = producers
    choice.consumers = consumers
    choice.resend = resend
    choice.autoAck = autoAck
    choice.transient = transient
    choice.failover = failover
    choice.stayConnected = stayConnected
    if let conflict = choice.conflict(with: settings) {
      throw CommandFailure.usage(
        "--\(conflict.key.rawValue) conflicts with --set \(conflict.name); use only one of them")
    }
    if options.hasBehaviours { try adapt(behavioursOf: &options) }
    options.dropTraffic(overriddenBy: settings)
    try options.apply(choice)
  }

  /// Behaviours add clients of their own, which a total number of clients would replace.
  private func adapt(behavioursOf options: inout PlanOptions) throws {
    let totals = [("producers", producers, "publishers"), ("consumers", consumers, "consumers")]
    for (option, total, role) in totals where total != nil {
      throw CommandFailure.usage(
        "--\(option) does not apply to the workloads generated and combined, whose behaviours add "
          + "clients; use --set \(role)-per-node=N")
    }
    let choices = [
      ("resends", resend), ("auto-ack", autoAck), ("transient-messages", transient),
      ("failover", failover),
    ]
    for (name, isOn) in choices where isOn == false { options.exclude(behaviour: name) }
  }

  private static func parse<Value>(
    _ option: String, _ text: String?, by parser: (String) -> Value?, _ forms: String
  ) throws -> Value? {
    guard let text else { return nil }
    guard let value = parser(text) else {
      throw CommandFailure.usage("\(option) takes \(forms), not \"\(text)\"")
    }
    return value
  }
}
