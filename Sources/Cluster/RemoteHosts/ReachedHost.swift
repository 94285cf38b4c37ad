package import Agent
package import Environment
package import Hosts
package import SSH

/// A host of an inventory that has its program, and an agent when one is needed.
package struct ReachedHost: Sendable {
  /// What is done there.
  package var host: any Host { agent }
  private let agent: AgentHost
  /// The numeric address at which its nodes listen.
  package let address: String
  /// The directory under which everything lies that runs put there.
  package var directory: String { survey.directory }
  /// The path of `stoat-node` there.
  package let nodeExecutable: String
  /// What it said of itself.
  package let survey: HostSurvey
  /// How it is reached.
  package let reach: HostReach

  /// Reaches a host for the first time; `patience` is with its agent.
  package init(
    _ reach: HostReach, patience: AgentHost.Patience = AgentHost.Patience()
  ) async throws(SystemFailure) {
    let survey = try await reach.survey()
    self.survey = survey
    self.reach = reach
    nodeExecutable = try await reach.programPath()
    address = try await Self.address(of: reach)
    agent = AgentHost(
      name: reach.entry.name, address: address, patience: patience
    ) { () async throws(SystemFailure) in
      try await reach.open()
    }
  }

  /// Ends the agent, removes the host's program and logs out; a later use brings it again.
  package func leaveNothing() async throws(SystemFailure) {
    await agent.close()
    try await reach.removeProgram()
    await reach.close()
  }

  /// Ends the agent and logs out; what was started on the host goes on.
  package func close() async {
    await agent.close()
    await reach.close()
  }

  private static func address(of reach: HostReach) async throws(SystemFailure) -> String {
    if let address = reach.entry.address { return address }
    let address = try await reach.survey().address
    if HostEntry.isAddress(address) { return address }
    throw SystemFailure(
      .unavailable,
      "host \(reach.entry.name): cannot determine its IPv4 address; set 'address' in the hosts "
        + "file to the address that its nodes should listen on")
  }
}

/// The hosts of an inventory, once all were reached.
package struct ReachedHosts: Sendable {
  /// In the order of the inventory.
  package let hosts: [ReachedHost]

  /// Hosts that were reached.
  package init(_ hosts: [ReachedHost]) {
    self.hosts = hosts
  }

  /// Reaches all hosts at the same time. If one cannot be, the others are left again and what is
  /// wrong with each is said. With `isAlone` a host whose directory another run uses is refused.
  package init(
    _ inventory: HostInventory, options: SSHOptions, program: NodeProgramFile,
    isAlone: Bool = true
  ) async throws(SystemFailure) {
    var reached: [ReachedHost] = []
    var failures: [SystemFailure] = []
    let results = try await Self.tried(
      inventory, options: options, program: program, isAlone: isAlone)
    for result in results {
      switch result {
      case .success(let host): reached.append(host)
      case .failure(let failure): failures.append(failure)
      }
    }
    if failures.isEmpty, let twin = ReachedHosts(reached).twin { failures.append(twin) }
    // Who is alone is so from now on.
    if failures.isEmpty, isAlone { failures = await Self.failures(ofAgentsOn: reached) }
    guard failures.isEmpty else {
      for host in reached { await host.close() }
      throw SystemFailure(
        failures[0].kind, failures.map(\.description).joined(separator: "\n"))
    }
    hosts = reached
  }

  /// Starts the agents of all hosts; why some did not.
  private static func failures(ofAgentsOn hosts: [ReachedHost]) async -> [SystemFailure] {
    await withTaskGroup(of: SystemFailure?.self) { group in
      for host in hosts {
        group.addTask {
          do throws(SystemFailure) {
            _ = try await host.host.facts()
            return nil
          } catch {
            return error
          }
        }
      }
      return await group.reduce(into: []) { $0 += $1.map { [$0] } ?? [] }
    }
  }

  /// What came of each host, in their order.
  package static func tried(
    _ inventory: HostInventory, options: SSHOptions, program: NodeProgramFile,
    isAlone: Bool = false
  ) async throws(SystemFailure) -> [Result<ReachedHost, SystemFailure>] {
    var reaches: [HostReach] = []
    for entry in inventory.hosts {
      var options = options
      options.identityFiles = entry.identities + options.identityFiles
      try reaches.append(HostReach(to: entry, options: options, program: program, isAlone: isAlone))
    }
    return await withTaskGroup(of: (Int, Result<ReachedHost, SystemFailure>).self) { group in
      for (place, reach) in reaches.enumerated() {
        group.addTask {
          do throws(SystemFailure) {
            return (place, .success(try await ReachedHost(reach)))
          } catch {
            await reach.close()
            return (place, .failure(error))
          }
        }
      }
      return await group.reduce(into: []) { $0.append($1) }.sorted { $0.0 < $1.0 }.map(\.1)
    }
  }

  /// What is wrong if two are one machine and use one directory: they would disturb each other.
  package var twin: SystemFailure? {
    for (place, host) in hosts.enumerated() {
      for earlier in hosts[..<place] where earlier.survey.place == host.survey.place {
        return SystemFailure(
          .unavailable,
          "the hosts \(earlier.reach.entry.name) and \(host.reach.entry.name) are the same machine "
            + "and both use \(host.directory): give each its own directory, or remove one")
      }
    }
    return nil
  }

  /// Leaves all of them; what was started there goes on.
  package func close() async {
    await withTaskGroup(of: Void.self) { group in
      for host in hosts { group.addTask { await host.close() } }
    }
  }
}
