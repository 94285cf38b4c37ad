import Environment
import Harness
import Judging
import Operations

/// The sign of `lost-queue-status`: since a failure or a busy link, one channel has got only
/// confirms while others got nacks, or the reverse.
struct MissedStatuses {
  /// Answers within this time of each other show the same state of the queue.
  private static let simultaneity = Duration.seconds(2)

  /// The messages that got such an answer.
  private(set) var messages: Set<MessageID> = []
  /// The publishers that got such a nack.
  private var blocked: Set<ClientID> = []

  init(of queue: QueueID, in events: [TimedEvent], after failures: FaultEffects) {
    let answers = PublishAnswer.all(of: queue, in: events)
    var series: [ClientID: PublishAnswer] = [:]
    var nearby = answers[...]
    for answer in answers {
      let client = answer.message.client
      if series[client]?.isConfirm != answer.isConfirm { series[client] = answer }
      nearby = nearby.drop { $0.at + Self.simultaneity < answer.at }
      let differs = nearby.prefix { $0.at <= answer.at + Self.simultaneity }.contains {
        $0.message.client != client && $0.isConfirm != answer.isConfirm
      }
      guard differs, let first = series[client], failures.occur(from: first.at, to: answer.at)
      else { continue }
      messages.insert(answer.message)
      if !answer.isConfirm { blocked.insert(client) }
    }
  }

  /// Whether a queue has no other violation than these answers, and the stalls of their publishers.
  func explain(_ queue: QueueResult) -> Bool {
    queue.hasOnlyWrongAnswers(to: messages, orStallsOf: blocked)
  }
}
