package import AMQP
import Environment
package import Harness
import Operations

extension QueueDeclaration {
  /// The declaration of a durable queue of a plan, whose dead letters go to the named queue.
  package init(_ queue: QueuePlan, deadLetters: String?, defaults: QueueDefaults = .planOnly) {
    var arguments: FieldTable = [:]
    if queue.options.messageTTL > .zero {
      arguments["x-message-ttl"] = .int64(queue.options.messageTTL.nanoseconds / 1_000_000)
    }
    if queue.options.expiry > .zero {
      arguments["x-expires"] = .int64(queue.options.expiry.nanoseconds / 1_000_000)
    }
    if let deadLetters {
      arguments["x-dead-letter-exchange"] = ""
      arguments["x-dead-letter-routing-key"] = .longString(LongString(deadLetters))
    }
    if queue.options.singleActiveConsumer { arguments["x-single-active-consumer"] = true }
    if queue.kind == .quorum, queue.options.deadLettersSurely {
      arguments["x-dead-letter-strategy"] = "at-least-once"
      arguments["x-overflow"] = "reject-publish"
    }
    if queue.kind == .quorum {
      arguments["x-queue-type"] = "quorum"
      if let limit = defaults.deliveryLimit(of: queue) {
        arguments["x-delivery-limit"] = .int64(Int64(limit))
      }
      if queue.groupSize > 0 {
        arguments["x-quorum-initial-group-size"] = .int32(Int32(queue.groupSize))
      }
    } else if queue.kind == .stream {
      arguments["x-queue-type"] = "stream"
      if queue.groupSize > 0 {
        arguments["x-initial-cluster-size"] = .int32(Int32(queue.groupSize))
      }
    } else if defaults.namesClassicType {
      arguments["x-queue-type"] = "classic"
    }
    // The type is the plan's: checkers judge the queue by it.
    for entry in queue.options.arguments.entries where entry.key != "x-queue-type" {
      arguments[entry.key] = FieldValue(argument: entry.value)
    }
    self.init(queue: queue.name, durable: true, arguments: arguments)
  }

  /// The declaration of a transient queue with the arguments of a plan's classic queue.
  package init(transient queue: QueuePlan, isExclusive: Bool, defaults: QueueDefaults) {
    self.init(queue, deadLetters: nil, defaults: defaults)
    durable = false
    exclusive = isExclusive
  }
}

extension FieldValue {
  init(argument: QueueSettings.Value) {
    switch argument {
    case .integer(let number): self = .int64(number)
    case .string(let text): self = .longString(LongString(text))
    case .bool(let flag): self = .boolean(flag)
    case .list(let values): self = .array(values.map { FieldValue(argument: $0) })
    }
  }
}
