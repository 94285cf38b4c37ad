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

  /// How many calls have failed because it could not be reached.
  package var unansweredCalls: Int { agent.unansweredCalls }

  /// Its free space, and which of its peers it reaches on this port.
  package func probe(_ peers: [ReachedHost] = [], port: Int = 0) async throws(SystemFailure)
    -> HostProbe
  {
    try await agent.probe(directory: directory, addresses: peers.map(\.address), port: port)
  }

  /// Makes waiting and later calls fail at once.
  package func abandon() { agent.abandon() }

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
    let (reached, missing) = try await Self.available(
      in: inventory, options: options, program: program, isAlone: isAlone)
    if !missing.isEmpty { await reached.close() }
    try missing.check()
    self = reached
  }

  /// Reaches as many hosts as it can, and says what is wrong with the others.
  package static func available(
    in inventory: HostInventory, options: SSHOptions, program: NodeProgramFile, isAlone: Bool
  ) async throws(SystemFailure) -> (reached: ReachedHosts, missing: HostProblems) {
    let results = try await tried(inventory, options: options, program: program, isAlone: isAlone)
    let all = ReachedHosts(results.compactMap { try? $0.get() })
    if let twin = all.twin {
      await all.close()
      throw twin
    }
    var missing = HostProblems()
    for case (let entry, .failure(let failure)) in zip(inventory.hosts, results) {
      missing.add(failure, of: entry.name)
    }
    guard isAlone else { return (all, missing) }
    // An agent takes the lock when it starts.
    let refusals = await all.failures { (host) async throws(SystemFailure) in
      _ = try await host.host.facts()
    }
    for case (let host, let refusal?) in zip(all.hosts, refusals) {
      missing.add(refusal, of: host.host.name)
      await host.close()
    }
    return (ReachedHosts(zip(all.hosts, refusals).filter { $1 == nil }.map(\.0)), missing)
  }

  /// Throws if a host does not answer, or has too little space for a run.
  package func checkDisks() async throws(SystemFailure) {
    try await problems { (host) async throws(SystemFailure) in
      guard try await host.probe().isDiskFull else { return }
      throw SystemFailure(
        .unavailable,
        "the disk is full; free at least \(HostProbe.minimumFreeBytes >> 20) MiB in "
          + host.directory,
        isTemporary: true)
    }.check()
  }

  /// Runs a check on all hosts at the same time.
  package func problems(
    _ check: @escaping @Sendable (ReachedHost) async throws(SystemFailure) -> Void
  ) async -> HostProblems {
    var problems = HostProblems()
    for case (let host, let failure?) in zip(hosts, await failures(check)) {
      problems.add(failure, of: host.host.name)
    }
    return problems
  }

  private func failures(
    _ check: @escaping @Sendable (ReachedHost) async throws(SystemFailure) -> Void
  ) async -> [SystemFailure?] {
    await withTaskGroup(of: (Int, SystemFailure?).self) { group in
      for (place, host) in hosts.enumerated() {
        group.addTask {
          do throws(SystemFailure) {
            try await check(host)
            return (place, nil)
          } catch {
            return (place, error)
          }
        }
      }
      return await group.reduce(into: hosts.map { _ in nil }) { $0[$1.0] = $1.1 }
    }
  }

  /// What came of each host, in their order.
  private static func tried(
    _ inventory: HostInventory, options: SSHOptions, program: NodeProgramFile,
    isAlone: Bool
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
  private var twin: SystemFailure? {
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
