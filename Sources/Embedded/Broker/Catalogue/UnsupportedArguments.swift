import AMQP

/// Warnings about arguments that RabbitMQ acts on and this broker accepts without effect.
///
/// Each is given once per run of a node, so clients cannot flood the log.
struct UnsupportedArguments: Sendable {
  private static let ofQueues: [String] = [
    "x-max-priority", "x-queue-mode", "x-queue-version",
    "x-max-in-memory-length", "x-max-in-memory-bytes", "x-quorum-target-group-size",
    "x-consumer-timeout",
  ]
  private static let ofConsumers: [String] = [
    "x-credit", "x-consumer-timeout",
  ]

  private var reported: Set<String> = []

  /// The new warnings for a queue declaration.
  mutating func warnings(for declaration: QueueDeclaration) -> [String] {
    let arguments = declaration.arguments
    var names = Self.ofQueues.filter { arguments[$0] != nil }
    if arguments["x-queue-master-locator"] != nil, !declaration.durable || declaration.exclusive {
      names.append("x-queue-master-locator")
    }
    if declaration.queueType == .quorum, arguments.hasRejectPublishDLX {
      names.append("x-overflow=reject-publish-dlx")
    }
    return report(names, kind: "queue", of: declaration.queue)
  }

  /// The new warnings for a consumer.
  mutating func warnings(for request: ConsumeRequest) -> [String] {
    let names = Self.ofConsumers.filter { request.arguments[$0] != nil }
    return report(names, kind: "consumer", of: request.queue)
  }

  private mutating func report(_ names: [String], kind: String, of queue: String) -> [String] {
    var warnings: [String] = []
    for name in names {
      guard reported.insert("\(kind) \(name)").inserted else { continue }
      warnings.append(
        "ignoring unsupported \(kind) argument \(name) on queue '\(queue)'; "
          + "further uses are not logged")
    }
    return warnings
  }
}
