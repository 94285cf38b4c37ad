import Environment
package import Harness
import Operations
import Systems

extension ClusterAccess {
  /// For `--dry-run`: every command that faults or their repair can run, per node.
  package func commandListing(_ survey: ClusterSurvey) -> [String] {
    var lines = [
      "Cluster \(survey.names[0]): RabbitMQ \(survey.version), net tick "
        + "\(survey.netTick.written), \(file.partitionHandling.rawValue)."
    ]
    for id in ids {
      let node = self[id].entry
      lines += [
        "", "\(id) is \(node.name). Its commands run on \(node.ssh ?? "this machine") with",
      ]
      lines.append(
        "  "
          + variables(of: id).map { "\($0)=\(NodeShell.quoted($1))" }.sorted().joined(
            separator: " "))
      for action in FaultsFile.Action.allCases
      where !file.usesFilter || ![.isolate, .heal].contains(action) {
        if let text = node.commands[action] { lines += "  \(action.rawValue): \(text)".textLines }
      }
      if file.usesFilter {
        lines += filter(survey, table: "RUN_ID", lease: .zero).listing(for: id).map { "  " + $0 }
      }
    }
    return lines + [
      "",
      "Through the management API, Stoat sets and deletes policies for its own queues, and "
        + "deletes those.",
      "If the cluster stays split after the faults, it stops and starts the nodes of the "
        + "smaller side.",
    ]
  }
}

extension FaultsFile {
  /// How a fault is injected, for `--dry-run`.
  package func means(of kind: FaultKind) -> String {
    if kind == .heal { return "heal, or Stoat's TCP proxy for clients" }
    if kind.affectsOnlyClients { return "Stoat's TCP proxy" }
    let names = (actions(for: kind) ?? []).map(\.rawValue)
    return names.isEmpty ? "the management API" : names.joined(separator: ", then ")
  }
}
