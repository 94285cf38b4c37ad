import Operations
import Testing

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
    let id = OperationID(4)
    let operation = ChurnOperation(number: 0, function: .publish, stage: .info, message: 7)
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
    #expect(recorded == stages)
  }
}
