import ArgumentParser
import Requests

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

  var input: TrafficInput {
    var input = TrafficInput()
    input.rate = rate
    input.size = size
    input.producers = producers
    input.consumers = consumers
    input.prefetch = prefetch
    input.resend = resend
    input.autoAck = autoAck
    input.transient = transient
    input.failover = failover
    input.stayConnected = stayConnected
    return input
  }
}
