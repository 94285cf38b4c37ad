import Broker
import BrokerAdapter
import Harness
import Operations
import SystemControl
import TestNeeds
import Testing

/// The conversions between the harness and the embedded broker.
@Suite(.needs(.processes)) struct BrokerAdapterTests {
  private let nodes = [NodeID(1), NodeID(2), NodeID(3)]
  private let all = Harness.Mirroring(replicas: 0, syncMode: .manual, promoteOnFailure: .always)

  private func queue(_ kind: Operations.QueueKind) -> QueuePlan {
    QueuePlan(id: QueueID(0), name: "a.b", kind: kind, mirroring: all, groupSize: 0, required: [])
  }

  private func report() -> QueueReport {
    QueueReport(name: "a.b", type: .classic, leader: "n2", members: ["n1"], replica: nil)
  }

  @Test func onlyAMirroredQueueNeedsAPolicy() {
    #expect(Policy(of: queue(.plain)) == nil)
    #expect(Policy(of: queue(.quorum)) == nil)
    #expect(Policy(of: queue(.mirrored))?.pattern == #"^a\.b$"#)
  }

  @Test func aChangedPolicyReadsBackAsItsMirroring() throws {
    var named = all
    named.named = [NodeID(3), NodeID(9)]
    let policy = try #require(Policy(of: queue(.mirrored), mirroring: named))
    var seen = report()
    seen.policy = policy.name
    let words = MirroringWords.words(of: [queue(.mirrored)], reports: [seen], policies: [policy])
    #expect(words == [MirroringWords.words(for: named)])
    #expect(words != [MirroringWords.words(for: all)])
  }

  @Test func theMasterComesFirstAndThenTheMirrorsByAge() {
    var seen = report()
    seen.mirroring = MirrorList(mirrors: ["n3", "n1"], synchronised: ["n3"])
    let state = QueueState(seen, nodes: nodes) { node in
      ReplicaReport(term: 0, applied: 0, ready: node == NodeID(1) ? 0 : 4, held: 1, digest: nil)
    }
    #expect(state.leader == NodeID(2))
    #expect(state.replicas.map(\.node) == [NodeID(2), NodeID(3), NodeID(1)])
    #expect(state.replicas.map(\.synchronised) == [true, true, false])
    #expect(state.replicas.map(\.depth) == [5, 5, 1])
  }
}
