import Capabilities
import Generation
import Harness
import Operations
import Scenarios
import Testing
import Workloads

/// The rules accept what queues promise to survive, and nothing more.
@Suite struct SurvivabilityTests {
  struct Row: Sendable {
    var faults: [Fault]
    var isSurvivable: Bool
    var nodes = 3
    var kind = QueueKind.quorum
    var mode = PartitionHandling.autoheal
    var secondsApart = 20
  }

  private static let n2 = FaultTarget.node(NodeID(2))
  private static let n3 = FaultTarget.node(NodeID(3))
  private static let partition: [Fault] = [.partition(.isolate(n3)), .heal(FaultID(0))]
  private static let restart: [Fault] = [.kill(n3), .start(.sameAs(FaultID(2)))]

  static let rows: [Row] = [
    Row(faults: [.kill(.all)], isSurvivable: true, kind: .plain),
    Row(faults: [.wipe(n2)], isSurvivable: true),
    Row(faults: [.wipe(n2)], isSurvivable: false, kind: .plain),
    Row(faults: [.wipe(n2)], isSurvivable: false, kind: .mirrored),
    Row(faults: [.wipe(n2)], isSurvivable: false, nodes: 2),
    Row(faults: [.wipe(.random)], isSurvivable: false),
    Row(faults: [.wipe(.list([n2, n3]))], isSurvivable: false, nodes: 5),
    Row(faults: [.killForever(.list([n2, n3]))], isSurvivable: true, nodes: 5),
    Row(faults: [.killForever(.list([n2, n3]))], isSurvivable: false),
    Row(faults: [.removeMember(n2), .killForever(n3)], isSurvivable: false),
    Row(faults: partition + [Fault.wipe(n2)], isSurvivable: true),
    Row(faults: partition + [Fault.wipe(n2)], isSurvivable: false, secondsApart: 1),
    Row(faults: partition, isSurvivable: true, mode: .pauseMinority),
    Row(faults: partition, isSurvivable: false, mode: .ignore),
    Row(faults: partition + restart, isSurvivable: true, mode: .ignore),
  ]

  @Test(arguments: rows)
  func onARealCluster(row: Row) {
    var draft = ScenarioDraft(
      name: "row", summary: "A row.", groups: [QueueGroup(id: 0, kinds: [row.kind])],
      load: .seconds(100))
    draft.nodes = row.nodes
    draft.partitionHandling = row.mode
    for (index, fault) in row.faults.enumerated() {
      let time = Duration.seconds(index * row.secondsApart)
      draft.steps.append(FaultStep(id: FaultID(UInt32(index)), at: time, fault: fault))
    }
    let target = GenerationTarget(
      profile: .real, kinds: [row.kind], workloads: [QueueWorkload.self])
    #expect(Survivability.violations(of: draft, on: target).isEmpty == row.isSurvivable)
  }
}
