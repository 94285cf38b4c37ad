@testable import Execution
import Environment
import Harness
import Operations
import Systems
import Testing

@testable import Planning
@testable import Program

/// Plans that are rejected before any node boots.
@Suite struct FaultSupportTests {
  private static let node = FaultTarget.node(NodeID(1))

  private static var attached: SystemSpec {
    var spec = SystemSpec(.attached)
    spec.addresses = [try? AttachedAddress(parsing: "amqp://127.0.0.1:1")].compactMap(\.self)
    return spec
  }

  private func rejection(
    of fault: Fault, trigger: Trigger = .at(.seconds(1)), by system: SystemSpec
  ) async -> String {
    let steps = [FaultStep(id: FaultID(0), trigger: trigger, fault: fault)]
    var options = PlanOptions()
    options.kinds = [.quorum]
    options.cluster.nodes = 1
    let plan = options.plan(
      name: "one", faults: FaultSchedule(name: "one", steps: steps), load: .seconds(5))
    do {
      try await system.resolved().requireSupport(of: plan)
      return ""
    } catch {
      return CommandFailure(error).message
    }
  }

  @Test(arguments: [Fault.drain(node), .wipe(node), .resetLinks(node), .killForever(node)])
  func anAttachedClusterRejectsTheFault(fault: Fault) async {
    let message = await rejection(of: fault, by: Self.attached)
    #expect(message.contains("is \(fault.name), but on an attached cluster"), "\(message)")
  }

  @Test func anAttachedClusterRejectsMilestoneTriggers() async {
    let message = await rejection(
      of: .resetClients(.all), trigger: .on(.milestone(.boot), delay: .zero, bound: .seconds(3)),
      by: Self.attached)
    #expect(message.contains("cannot observe 'node boots'"), "\(message)")
  }

  @Test func featureFlagsNeedAnUpgrade() async {
    let message = await rejection(of: .enableFeatureFlags, by: SystemSpec(.rabbitmq))
    #expect(message.contains("add an upgrade step"), "\(message)")
  }
}
