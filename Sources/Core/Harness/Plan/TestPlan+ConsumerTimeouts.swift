package import Operations

extension TestPlan {
  /// The shortest configured consumer timeout of each queue whose consumers stay connected after
  /// the broker cancels them.
  package var consumerTimeouts: [QueueID: Duration] {
    let key = "consumer_timeout"
    let configured =
      cluster.configuration.settings.filter { $0.key == key }.map(\.value)
      + cluster.configuration.advanced.filter { $0.key == key }.map(\.term)
    // Erlang integers may have underscores.
    let ofCluster = configured.compactMap { text in Int64(text.filter { $0 != "_" }) }
    var timeouts: [QueueID: Duration] = [:]
    for queue in queues where traffic(of: queue.id).staysCancelled || queue.usage != nil {
      let own = [
        queue.options.arguments["x-consumer-timeout"], queue.policy["consumer-timeout"],
        queue.operatorPolicy["consumer-timeout"],
      ]
      let milliseconds = (own.compactMap { $0?.integer } + ofCluster).min()
      timeouts[queue.id] = milliseconds.map { .milliseconds(min(max(0, $0), 1 << 40)) }
    }
    return timeouts
  }
}
