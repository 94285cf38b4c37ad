import ArgumentParser
import Planning
import Program
import Scenarios

/// The options that shape the clients' traffic; they override the scenario's.
struct TrafficArguments: ParsableArguments {
  @Option(
    help: """
      Messages per second and queue, over all its producers, e.g. 500 or 2.5; 0 or unlimited \
      publishes as fast as confirms arrive. (default: the scenario's, or the workload's)
      """)
  var rate: String?

  @Option(
    help: """
      The message size, e.g. 4KiB, or a range such as 100..2000; from 24 bytes to 16MiB. (default: \
      the scenario's, or the workload's)
      """)
  var size: String?

  @Option(
    help: """
      The number of publishers per queue, spread over the nodes. (default: the scenario's, or the \
      workload's)
      """)
  var producers: Int?

  @Option(
    help: """
      The number of consumers per queue, spread over the nodes; with 0, queues fill until the \
      drain. (default: the scenario's, or the workload's)
      """)
  var consumers: Int?

  @Option(
    help: """
      The maximum number of unacked messages per consumer; 0 for unlimited. (default: the \
      scenario's, or the workload's)
      """)
  var prefetch: String?

  @Flag(inversion: .prefixedNo, help: "Publish a message again until it is confirmed.")
  var resend: Bool?

  @Flag(inversion: .prefixedNo, help: "Consume with automatic acknowledgements.")
  var autoAck: Bool?

  @Flag(inversion: .prefixedNo, help: "Publish transient messages (delivery mode 1).")
  var transient: Bool?

  @Flag(
    inversion: .prefixedNo,
    help: "Reconnect to the next node, as with a host list or a load balancer.")
  var failover: Bool?

  @Flag(
    inversion: .prefixedNo,
    help: "A consumer that the broker cancels idles on its open channel until the drain.")
  var stayConnected: Bool?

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
    options.dropTraffic(overriddenBy: settings)
    try options.apply(choice)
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
