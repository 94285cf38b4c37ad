package import AMQP
package import Harness

extension Subscription {
  /// The arguments table of its basic.consume.
  package var arguments: FieldTable {
    var arguments: FieldTable = [:]
    if let priority { arguments["x-priority"] = .int32(priority) }
    return arguments
  }
}
