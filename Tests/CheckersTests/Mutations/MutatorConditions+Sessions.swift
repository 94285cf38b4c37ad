import Environment
import Operations

@testable import Stories

/// The conditions of what breaks the protocol of a session, and of wrong flags and answers.
extension MutatorConditions {
  static let sessions = [
    Case("repeat-tag", true, "settled, and then another one") { story in
      story.consumeAll([story.publish(), story.publish()])
    },
    Case("repeat-tag", false, "still held") { story in
      let messages = [story.publish(), story.publish()]
      for message in messages { story.deliver(message) }
    },
    Case("repeat-tag", false, "settled with others") { story in
      let message = story.publish()
      story.deliver(message)
      story.settle(message, multiple: true)
      story.consumeAll([story.publish()])
    },
    Case("push-after-loss", true, "the second one held by a session that is lost") { story in
      for message in [story.publish(), story.publish()] { story.deliver(message) }
      story.lose(session: 2)
    },
    Case("push-after-loss", false, "the first one") { story in
      story.deliver(story.publish())
      story.lose(session: 2)
    },
    Case("push-after-loss", false, "acked in between") { story in
      story.consumeAll([story.publish()])
      story.lose(session: 2)
    },
    Case("push-after-loss", false, "never lost") { $0.deliver($0.publish()) },
    Case("break-protocol", true, "a session is lost") { $0.lose(session: 2) },
    Case("break-protocol", false, "no session is lost") { $0.deliver($0.publish()) },
    Case("corrupt-delivery", true, "received") { $0.deliver($0.publish()) },
    Case("corrupt-delivery", false, "never received") { $0.publish() },
    Case("flag-first", true, "received unflagged") { $0.deliver($0.publish()) },
    Case("flag-first", false, "a session was lost") { story in
      story.lose(session: 3)
      story.deliver(story.publish())
    },
    Case("flag-first", false, "there was a fault") { story in
      story.deliver(story.publish())
      story.fault(0, "kill", .proved)
    },
    Case("flag-first", false, "a get is in doubt") { story in
      _ = story.begin(.get, client: 3, session: 3)
      story.deliver(story.publish())
    },
    Case("flag-first", false, "taken") { $0.take($0.publish()) },
    Case("drop-answer", true, "confirmed one by one") { $0.confirmEach(2) },
    Case("drop-answer", false, "no higher number was answered") { $0.confirmEach(1) },
    Case("drop-answer", false, "the session was lost") { story in
      story.confirmEach(2)
      story.lose(session: 0)
    },
    Case("drop-answer", false, "another answer covers it") { story in
      story.confirmEach(1)
      let messages = [story.begin(), story.begin()]
      story.answer(3, multiple: true)
      for message in messages { story.end(message) }
    },
  ]
}

extension Story {
  /// Publishes so many messages through session 0, each of which is confirmed by an answer.
  fileprivate mutating func confirmEach(_ count: UInt64) {
    for number in 1...count {
      let message = begin()
      answer(number, multiple: false)
      end(message)
    }
  }

  fileprivate mutating func answer(_ sequence: UInt64, multiple: Bool) {
    add(
      .answered(
        ConfirmAnswer(
          session: SessionID(0), sequence: sequence, multiple: multiple, positive: true)))
  }
}
