package import Capabilities
package import Harness
import Planning
package import Program
import RemoteHosts
import Systems

// What is checked before a run: first what the system cannot support, which is the same on every
// machine, and then what this machine lacks.
extension ResolvedSystem {
  /// The checks of a command or its dry run. It returns warnings, and contacts no host.
  ///
  /// A dry run refuses what the command would, but only warns about what this machine lacks. For a
  /// step that is certain to fail, it exits as the run would.
  package func preflight(_ plans: [TestPlan], isDryRun: Bool) async throws -> [String] {
    var warnings: [String] = []
    for plan in plans {
      guard let failingStep = try admit(plan) else { continue }
      if isDryRun { throw CommandFailure(ExitStatus.unknown, failingStep) }
      warnings.append(failingStep)
    }
    guard let lack = try await shortfall(for: plans) else { return warnings }
    guard isDryRun else { throw lack }
    return [lack.message]
  }

  /// Throws unless the system supports all of the plan.
  package func requireSupport(of plan: TestPlan) throws {
    if let failingStep = try admit(plan) { throw CommandFailure.usage(failingStep) }
  }

  /// Throws if the run must not start. Returns why one of its steps will fail, if that is certain.
  @discardableResult
  func admit(_ plan: TestPlan) throws -> String? {
    let refusal = capabilities.refusals(of: plan).first
    if let refusal, refusal.effect != .failedStep { throw CommandFailure(refusal) }
    try ApplicationConsent.check(plan)
    return refusal?.message
  }

  /// What the nodes' machines lack for these plans; nil if nothing, or if they are not reached yet.
  package func shortfall(for plans: [TestPlan]) async throws -> CommandFailure? {
    do {
      try installations?.check()
      if traits.startsNodes, !traits.isVirtual, spec.hosts == nil || hosts != nil {
        try await checkTools(for: plans)
      }
      return nil
    } catch  where CommandFailure(error).status == ExitStatus.unavailable {
      return CommandFailure(error)
    }
  }

  @_optimize(none)  // Swift 6.3's optimiser crashes on this function.
  private func checkTools(for plans: [TestPlan]) async throws {
    let schedules = plans.map(\.schedule)
    if schedules.contains(where: \.needsFaultFileSystem) {
      try await checkFUSE(onFirst: plans.map(\.cluster.nodes).max() ?? 0)
    }
    if hosts == nil, schedules.contains(where: \.changesClocks) {
      _ = try await FakeClock.library(on: HostsAtHand.controller)
    }
    guard schedules.contains(where: \.disordersPackets) else { return }
    if !schedules.allSatisfy(\.onlyLosesPackets) {
      let mixes = schedules.contains(where: \.mixesDuplicatingNetems)
      for host in hosts?.hosts ?? [] { try await PacketDisorder.check(host.host, mixing: mixes) }
    } else if await lacksNetem() {
      for host in hosts?.hosts.map(\.host) ?? [HostsAtHand.controller] {
        try await RandomLoss.check(host)
      }
    }
  }

  /// For a search, which must not draw a fault that may fail to start: the capabilities without the
  /// faults whose tools are missing or on other hosts, and a sentence about each such group.
  package func capabilitiesOnThisMachine() async -> (SystemCapabilities, omissions: [String]) {
    guard traits.startsNodes, !traits.isVirtual else { return (capabilities, []) }
    var usable = capabilities
    var omissions: [String] = []
    func omit(_ reason: String, where matches: (FaultKind) -> Bool) {
      if usable.faults.contains(where: matches) { omissions.append(reason) }
      usable.removeFaults(where: matches, because: Limitation(reason, effect: .unavailable))
    }
    let hasFakeClock = (try? await FakeClock.library(on: HostsAtHand.controller)) != nil
    if spec.hosts != nil || !hasFakeClock {
      omit("clock faults are left out: they need local nodes and libfaketime") {
        $0.form.tries.contains(.clocks)
      }
    }
    let hasFUSE = spec.hosts == nil ? (try? await HostsAtHand.checkFUSE()) != nil : false
    if !hasFUSE {
      omit(
        "disk faults are left out: they need local nodes and FUSE", where: \.needsFaultFileSystem)
    }
    return (usable, omissions)
  }

  func checkFUSE(onFirst count: Int) async throws {
    if hosts == nil { try await HostsAtHand.checkFUSE() }
    for host in hosts?.hosts.prefix(count) ?? [] {
      try await DiskMounts.checkUsable(
        on: host.host, program: host.nodeExecutable, directory: host.directory)
    }
  }

  func lacksNetem() async -> Bool {
    for host in hosts?.hosts ?? []
    where (try? await PacketDisorder.check(host.host, mixing: false)) == nil { return true }
    return hosts == nil
  }
}

extension CommandFailure {
  init(_ refusal: PlanRefusal) {
    let status =
      switch refusal.effect {
      case .badData: ExitStatus.corrupt
      case .unavailable: ExitStatus.unavailable
      case .usageError, .failedStep, .unconfirmed: ExitStatus.usage
      }
    self.init(status, refusal.message)
  }
}
