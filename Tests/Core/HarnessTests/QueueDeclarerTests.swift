import ClientLogic
import Environment
import Harness
import Operations
import Testing

/// When a declaration is tried again, and when it is given up.
@Suite struct QueueDeclarerTests {
  private let queues = [
    QueuePlan(
      id: QueueID(0), name: "first", kind: .plain,
      mirroring: Mirroring(replicas: 0, syncMode: .automatic, promoteOnFailure: .always),
      groupSize: 0, required: [])
  ]

  @Test(arguments: [402, 403, 404, 405, 406, 530, 540] as [UInt16])
  func whatIsCertainEndsAtOnce(code: UInt16) {
    var login = QueueDeclarer(queues)
    guard case .fail(let failure) = login.receive(.attemptFailed(reason: "why", code: code)) else {
      return #expect(Bool(false), "\(code) is tried again")
    }
    #expect(failure.kind == .unavailable)
    #expect(failure.description == "the broker refused the clients: why")
    var declarer = QueueDeclarer(queues)
    #expect(declarer.receive(.opened(incarnation: 1)) != .wait)
    let answer = SessionOutcome.indefinite(.channelClosed(code: code), "why")
    guard case .fail(let refusal) = declarer.receive(.completed(OperationID(0), answer)) else {
      return #expect(Bool(false), "\(code) is tried again")
    }
    #expect(refusal.description == "the broker refused the declaration of first: why")
  }

  @Test(arguments: [320, 506, 541, nil] as [UInt16?]) func allElseIsTriedAgain(code: UInt16?) {
    var declarer = QueueDeclarer(queues)
    #expect(declarer.receive(.attemptFailed(reason: "why", code: code)) == .wait)
    _ = declarer.receive(.opened(incarnation: 1))
    let doubt = code.map { Doubt.channelClosed(code: $0) } ?? .connectionLost
    #expect(declarer.receive(.completed(OperationID(0), .indefinite(doubt, "why"))) == .wait)
    #expect(declarer.failure(after: .seconds(1)).kind == .timedOut)
  }
}
