import CanonicalJSON
import Configurations
import Environment
import Features

/// Builds small definitions exports.
protocol ExportBuilding {}

extension ExportBuilding {
  func inventory(
    _ queues: [JSONValue], policies: [JSONValue] = [], version: String = "3.13.7",
    target: String = "4.2.5",
    rest: [JSONMember] = [], now: () -> Instant = { .zero }
  ) throws -> QueueInventory {
    let export = [
      JSONMember("rabbit_version", .string(version)), JSONMember("queues", .array(queues)),
      JSONMember("policies", .array(policies)),
    ]
    return try QueueInventory(
      NamedText(name: "export.json", text: JSONValue.object(export + rest).text()),
      target: BrokerRelease(target), now: now)
  }

  func queue(_ name: String, _ arguments: JSONValue = [:]) -> JSONValue {
    ["name": .string(name), "arguments": arguments]
  }

  func policy(
    _ name: JSONValue, _ pattern: String, _ definition: JSONValue, priority: JSONValue = 0
  ) -> JSONValue {
    ["name": name, "pattern": .string(pattern), "definition": definition, "priority": priority]
  }

  func binding(
    _ source: JSONValue, _ key: JSONValue, _ target: JSONValue, of type: JSONValue = "queue"
  )
    -> JSONValue
  {
    ["source": source, "routing_key": key, "destination": target, "destination_type": type]
  }
}
