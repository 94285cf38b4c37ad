import Operations
import Testing

@testable import ClientLogic
@testable import Harness

@Suite struct LateSideAnswersTests {
  @Test(
    arguments: [
      ("write timeout ack", [.ok]), ("timeout write ack", [.ok]), ("write timeout ack ack", [.ok]),
      ("write timeout return ack", [.returned]), ("write timeout nack", []),
      ("write confirm ack", []), ("write timeout reopen ack", []),
    ] as [(String, [ChurnOperation.Stage])])
  func anAnswerAfterTheDeadlineCompletesThePublishAgain(
    script: String, stages: [ChurnOperation.Stage]
  ) {
    let publish = ChurnOperation(number: 0, function: .publish, stage: .info, message: 7)
    let probe = ChurnOperation(number: 0, function: .probe, stage: .info, message: 7)
    var fence = probe
    fence.routing = RoutingOperation(.fence)
    for operation in [publish, probe, fence] {
      #expect(lateStages(of: operation, after: script) == stages)
    }
  }

  private func lateStages(of operation: ChurnOperation, after script: String)
    -> [ChurnOperation.Stage]
  {
    let id = OperationID(4)
    let record = BrokerEvent(kind: .queueOperation, evidence: .churn(operation))
    var answers = LateSideAnswers()
    var recorded: [ChurnOperation.Stage] = []
    for word in script.split(separator: " ") {
      let event: SessionEvent =
        switch word {
        case "write": .written(id, incarnation: 1, sequence: 1)
        case "timeout": .completed(id, .indefinite(.timeout, ""))
        case "confirm": .completed(id, .confirmed)
        case "return": .returned(incarnation: 1, MessageID(client: ClientID(9), sequence: 7))
        case "reopen": .opened(incarnation: 2)
        default: .answered(incarnation: 1, sequence: 1, multiple: false, positive: word == "ack")
        }
      for case .broker(let late) in answers.observe(event, actions: [.record(.broker(record))]) {
        if case .churn(let completion)? = late.evidence { recorded.append(completion.stage) }
      }
    }
    return recorded
  }
}
