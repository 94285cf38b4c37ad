package import AMQP
import ClientLogic
import Harness

extension Subscription {
  /// The arguments table of its basic.consume.
  package var arguments: FieldTable {
    var arguments: FieldTable = [:]
    if let priority { arguments["x-priority"] = .int32(priority) }
    if let offset { arguments["x-stream-offset"] = offset == 0 ? "first" : .int64(Int64(offset)) }
    return arguments
  }
}
