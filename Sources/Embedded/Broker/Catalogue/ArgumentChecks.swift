import AMQP
import AMQPServer

/// What a new queue may be asked for. What is wrong is told in the words of RabbitMQ 3.10, as
/// Erlang writes them: clients and their tests read them.
extension QueueDeclaration {
  /// The arguments that mean something, in the order in which they are looked at.
  private static let knownArguments = [
    "x-queue-type", "x-expires", "x-message-ttl", "x-dead-letter-routing-key",
    "x-dead-letter-strategy", "x-max-length", "x-max-length-bytes", "x-max-priority", "x-overflow",
    "x-single-active-consumer", "x-quorum-initial-group-size", "x-delivery-limit",
    "x-max-in-memory-length", "x-max-in-memory-bytes", "x-queue-mode", "x-queue-version",
    "x-queue-leader-locator",
  ]

  /// What only queues of other types can be asked for.
  private static let notForPlainQueues = [
    "x-dead-letter-strategy", "x-quorum-initial-group-size", "x-delivery-limit",
    "x-queue-leader-locator", "x-max-in-memory-length", "x-max-in-memory-bytes", "x-max-age",
    "x-stream-max-segment-size-bytes", "x-initial-cluster-size",
  ]
  private static let notForQuorumQueues = [
    "x-max-priority", "x-queue-mode", "x-queue-version", "x-queue-master-locator", "x-max-age",
    "x-stream-max-segment-size-bytes", "x-initial-cluster-size",
  ]

  /// Ten years, in milliseconds.
  private static let longestTime: Int64 = 315_360_000_000

  /// Throws unless a queue can be made with these arguments.
  func checkArguments() throws(Refusal) {
    let resource = ResourceName.queue(queue, in: "/")
    if let type = arguments["x-dead-letter-exchange"]?.typeName, type != "longstr" {
      throw Refusal(
        ReplyCode.preconditionFailed,
        "invalid type '\(type)' for arg 'x-dead-letter-exchange' in \(resource)")
    }
    let foreign = queueType == .quorum ? Self.notForQuorumQueues : Self.notForPlainQueues
    for name in Self.knownArguments where !foreign.contains(name) {
      guard let value = arguments[name], let words = problem(of: value, as: name) else { continue }
      throw Refusal(
        ReplyCode.preconditionFailed, "invalid arg '\(name)' for \(resource): \(words)")
    }
    if let entry = arguments.entries.first(where: { foreign.contains($0.name) }) {
      throw Refusal(
        ReplyCode.preconditionFailed,
        "invalid arg '\(entry.name)' for \(resource) of queue type "
          + "rabbit_\(queueType.rawValue)_queue")
    }
  }

  /// What is wrong with an argument; nil if nothing is.
  private func problem(of value: FieldValue, as name: String) -> String? {
    switch name {
    case "x-queue-type":
      return value.problem(
        unlessIn: ["classic", "quorum"], "\"unsupported queue type '\(value.text ?? "")'\"")
    case "x-expires": return value.problem(unlessIn: 1...Self.longestTime)
    case "x-message-ttl": return value.problem(unlessIn: 0...Self.longestTime)
    case "x-dead-letter-routing-key":
      if let problem = value.problem(unlessOf: "longstr") { return problem }
      return arguments["x-dead-letter-exchange"] == nil ? "routing_key_but_no_dlx_defined" : nil
    case "x-dead-letter-strategy":
      return value.problem(unlessIn: ["at-most-once", "at-least-once"], "invalid_dlx_strategy")
    case "x-max-priority": return value.problem(unlessIn: 0...255, beyond: "max_value_exceeded")
    case "x-overflow":
      return value.problem(
        unlessIn: ["drop-head", "reject-publish", "reject-publish-dlx"], "invalid_overflow")
    case "x-single-active-consumer": return value.problem(unlessOf: "bool")
    case "x-quorum-initial-group-size": return value.problem(unlessIn: 1...Int64.max)
    case "x-queue-mode":
      return value.problem(
        unlessIn: ["default", "lazy"], "\"unsupported queue mode '\(value.text ?? "")'\"")
    case "x-queue-version":
      if let wrong = value.problem(unlessIn: 0...Int64.max) { return wrong }
      let version = value.integer ?? 0
      return version == 1 || version == 2 ? nil : "\"unsupported queue version '\(version)'\""
    case "x-queue-leader-locator":
      return value.problem(
        unlessIn: ["client-local", "balanced", "random", "least-leaders"],
        "invalid_queue_locator_arg")
    // RabbitMQ takes any delivery limit, and below zero drops what comes back once.
    default: return value.problem(unlessIn: 0...Int64.max)
    }
  }
}

extension ConsumeRequest {
  /// Throws unless a queue of this type accepts a consumer with these arguments.
  func checkArguments(for queueType: QueueType) throws(Refusal) {
    func invalid(_ name: String, _ detail: String) -> Refusal {
      let resource = ResourceName.queue(queue, in: "/")
      return Refusal(
        ReplyCode.preconditionFailed, "invalid arg '\(name)' for \(resource)\(detail)")
    }
    let wrongQueueType = " of queue type rabbit_\(queueType.rawValue)_queue"
    if let problem = arguments["x-priority"]?.problem(unlessIn: Int64.min...Int64.max) {
      throw invalid("x-priority", ": \(problem)")
    }
    let failover = "x-cancel-on-ha-failover"
    if let value = arguments[failover] {
      if queueType == .quorum { throw invalid(failover, wrongQueueType) }
      if let problem = value.problem(unlessOf: "bool") { throw invalid(failover, ": \(problem)") }
    }
    if arguments["x-stream-offset"] != nil { throw invalid("x-stream-offset", wrongQueueType) }
  }
}

extension FieldValue {
  fileprivate func problem(unlessOf type: String) -> String? {
    typeName == type ? nil : "{unacceptable_type,\(typeName)}"
  }

  fileprivate func problem(unlessIn known: [String], _ problem: String) -> String? {
    if let wrongType = self.problem(unlessOf: "longstr") { return wrongType }
    return known.contains(text ?? "") ? nil : problem
  }

  fileprivate func problem(
    unlessIn range: ClosedRange<Int64>, beyond: String = "value_too_large"
  ) -> String? {
    guard let integer else { return "\"expected integer, got \(typeName)\"" }
    if range.contains(integer) { return nil }
    if integer < 0 { return "{value_negative,\(integer)}" }
    return integer == 0 ? "{value_zero,0}" : "{\(beyond),\(integer)}"
  }

  /// What Erlang calls the type.
  var typeName: String {
    switch self {
    case .boolean: "bool"
    case .int8: "byte"
    case .uint8: "unsignedbyte"
    case .int16: "short"
    case .uint16: "unsignedshort"
    case .int32: "signedint"
    case .uint32: "unsignedint"
    case .int64, .uint64: "long"
    case .float: "float"
    case .double: "double"
    case .decimal: "decimal"
    case .longString: "longstr"
    case .array: "array"
    case .timestamp: "timestamp"
    case .table: "table"
    case .void: "void"
    case .bytes: "binary"
    }
  }
}
