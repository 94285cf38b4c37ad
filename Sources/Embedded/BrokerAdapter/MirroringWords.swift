package import Broker
import CanonicalJSON
import Configurations
package import Harness
import Operations

/// Mirroring policies as text, which the fault `set-mirroring` compares to verify its effect.
package enum MirroringWords {
  /// What `words(of:reports:policies:)` says of a queue with this mirroring.
  package static func words(for mirroring: Harness.Mirroring) -> String {
    PlannedPolicy.words(mirroring) { $0.description }
  }

  /// The mirroring in force for each queue, from one node's reports and policies.
  package static func words(
    of queues: [QueuePlan], reports: [QueueReport], policies: [Policy]
  ) -> [String] {
    queues.map { queue -> String in
      guard let report = reports.first(where: { $0.name == queue.name }) else { return "no queue" }
      let text = policies.first(where: { $0.name == report.policy })?.definition ?? "{}"
      guard let json = try? JSONValue(parsing: text),
        let definition = try? QueueSettings(JSONReader(json, path: "definition"))
      else { return "policy \(text)" }
      return PlannedPolicy.words(of: definition)
    }
  }
}
