import CanonicalJSON
package import Environment
import Harness
import Hosts
package import Operations

/// Finds out early that the nodes cannot run the user's configuration, and says why.
extension RabbitMQSystem {
  private static let alarmTimeout = Duration.seconds(30)
  /// How much of the end of a node's output is searched for the reason, in bytes.
  private static let outputWindow = 1 << 18

  /// Throws if an installation lacks one of the plugins. RabbitMQ itself would boot without it.
  func checkPlugins() async throws(SystemFailure) {
    if plan.configuration.plugins.isEmpty { return }
    for entry in hosts {
      let host = entry.place.host
      for installation in [entry.installation, entry.next].compactMap({ $0 }) {
        let available = try await installation.plugins(on: host)
        guard let missing = plan.configuration.plugins.first(where: { !available.contains($0) })
        else { continue }
        let suggestion = NearestName.suggestion(for: missing, among: available)
        throw SystemFailure(
          .unavailable,
          "RabbitMQ \(installation.version)\(host.onName) has no plugin \"\(missing)\""
            + "\(suggestion): install it in the plugins directory, or remove it from --plugin")
      }
    }
  }

  /// Waits until all nodes serve clients. One that rejects its configuration ends the wait for the
  /// others, which may be waiting for it.
  func awaitFirstBoot() async throws(SystemFailure) {
    let failures = await withTaskGroup(of: (NodeID, SystemFailure)?.self) { group in
      for node in nodes {
        group.addTask {
          do throws(SystemFailure) {
            try await self.processes.awaitBoot(
              node, onRetry: self.options.onNotice,
              permanentFailure: {
                await self.rejection(by: node, when: { $0.blames(self.plan.configuration) })
              })
            return nil
          } catch {
            if error.kind == .rejected || Task.isCancelled { return (node, error) }
            // Nodes that form a cluster can fail once by chance, but hardly twice.
            let repeated = await self.rejection(by: node, when: { !$0.isTransient })
            return (node, repeated ?? error)
          }
        }
      }
      var found: [(NodeID, SystemFailure)] = []
      for await result in group {
        guard let result else { continue }
        found.append(result)
        if result.1.kind == .rejected { group.cancelAll() }
      }
      return found
    }
    let ordered = failures.sorted { $0.0 < $1.0 }.map { $0.1 }
    if let failure = ordered.first(where: { $0.kind == .rejected }) ?? ordered.first {
      throw failure
    }
  }

  /// Waits until a restarted node serves clients. After an upgrade, it may reject a setting. It can
  /// also fail because of a fault, so only rejected files count.
  package func awaitBoot(
    _ node: NodeID, onRetry: @Sendable (String) -> Void
  ) async throws(SystemFailure) {
    try await processes.awaitBoot(
      node, onRetry: onRetry,
      permanentFailure: { await self.rejection(by: node, when: { $0.isAboutFiles }) })
    try await rejoinIfAlone(node, onRetry: onRetry)
  }

  /// Why a node has exited during boot, if `isCause` puts that down to the user's configuration.
  private func rejection(
    by node: NodeID, when isCause: @Sendable (BootFailure) -> Bool
  ) async -> SystemFailure? {
    guard plan.hasUserSettings, await processes.processID(of: node) == nil else { return nil }
    let host = hosts[layout.places.sitePlace(of: node)].place.host
    let path = layout.places.outputFile(of: node)
    guard let size = try? await host.size(of: path),
      let bytes = try? await host.read(
        path, from: max(0, size - Self.outputWindow), limit: Self.outputWindow)
    else { return nil }
    let failure = BootFailure(
      output: configuration.secrets.redacting(String(decoding: bytes, as: UTF8.self)))
    guard isCause(failure) else { return nil }
    let culprits = failure.culprits(in: plan.configuration)
    let subject = culprits.isEmpty ? "the given configuration" : culprits.joined(separator: ", ")
    return SystemFailure(
      .rejected,
      "\(call.title(of: node)) does not boot with \(subject). Correct or remove the setting. "
        + "RabbitMQ says: \(failure.reason)")
  }

  /// The resources for which a node has raised an alarm: `memory`, `disk`.
  package func alarms(of node: NodeID) async throws(SystemFailure) -> [String] {
    let expression = """
      iolist_to_binary([[atom_to_list(R), 10]
        || {{resource_limit, R, N}, _} <- rabbit_alarm:get_alarms(), N =:= node()])
      """
    return try await call.lines(
      expression, on: node, asking: "its alarms", timeout: Self.alarmTimeout)
  }

  /// Throws if one of the user's limits has raised an alarm, which blocks all publishers.
  func checkAlarms() async throws(SystemFailure) {
    let prefixes = [
      "memory": ["vm_memory_", "total_memory_available"], "disk": ["disk_free_limit"],
    ]
    let limits = prefixes.mapValues { prefixes in
      plan.configuration.labels { key in prefixes.contains { key.hasPrefix($0) } }
    }
    if limits.values.allSatisfy(\.isEmpty) { return }
    for node in nodes {
      let raised = try await alarms(of: node)
      for alarm in raised {
        guard let causes = limits[alarm], !causes.isEmpty else { continue }
        throw SystemFailure(
          .rejected,
          "\(call.title(of: node)) has a \(alarm) alarm right after boot, which blocks all "
            + "publishers: adjust \(causes.joined(separator: ", ")) to the test machine")
      }
    }
  }
}

extension RabbitMQInstallation {
  /// The names of the plugins that it can enable.
  fileprivate func plugins(on host: any Host) async throws(SystemFailure) -> [String] {
    // A package's script is a link into the real tree, and both places have a plugins directory.
    let target = try await host.files(at: [serverScript])[0]?.path ?? serverScript
    let directories = [serverScript, target].map { script in
      "/" + (script.fields(separatedBy: "/").dropLast(2) + ["plugins"]).joined(separator: "/")
    }
    let entries = try await host.files(at: directories).flatMap { $0?.names ?? [] }
    // Each is called NAME-VERSION or NAME-VERSION.ez.
    return entries.map { entry in String(entry.prefix { $0 != "-" && $0 != "." }) }
  }
}
