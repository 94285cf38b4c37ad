internal import AMQP

extension ServerConnection {
  /// Takes something that the broker says.
  mutating func take(_ reply: BrokerReply) {
    switch reply {
    case .answered(.connection, let number, _): if number == question { takeAnswer() }
    case .refused(.connection, let number, let refusal):
      if number == question { takeRefusal(refusal) }
    case .answered(let id, let number, let answer): take(answer, number: number, for: id)
    case .refused(let id, let number, let refusal):
      guard let place = place(of: id) else { return }
      let asked = channels[place].question
      let cause = asked?.number == number ? asked?.method : nil
      refuse(refusal, because: cause ?? Self.publish, at: place)
    case .settled(let id, let range, let isAccepted):
      guard let place = place(of: id) else { return }
      channels[place].settle(range, isAccepted: isAccepted, &context)
      if confirming.last != id.number { confirming.append(id.number) }
    case .returned(let id, let message):
      if let place = place(of: id) { channels[place].giveBack(message, &context) }
    case .delivered(let id, let consumer, let delivery):
      if let place = place(of: id) { channels[place].deliver(delivery, to: consumer, &context) }
    case .consumerEnded(let id, let consumer):
      if let place = place(of: id) { channels[place].endConsumer(consumer, &context) }
    case .blocked(let reason):
      if alarm == nil { context.hasPublished = false }
      alarm = reason
    case .unblocked:
      alarm = nil
      if hasToldBlocked, phase == .open { send(.unblocked) }
      hasToldBlocked = false
    case .flow(let isActive): isHeldUp = !isActive
    case .closed(let refusal): fail(refusal, because: nil)
    }
  }

  private mutating func take(_ answer: BrokerAnswer, number: UInt64, for id: ChannelID) {
    guard let place = place(of: id) else { return }
    guard let asked = channels[place].question, asked.number == number else {
      return fail(.internalError("the broker answered what nobody asked"), because: nil)
    }
    channels[place].question = nil
    context.waiting -= asked.weight
    if case .channel(.close) = asked.method { channels[place].flushConfirms(&context) }
    do throws(Refusal) {
      try channels[place].receive(answer, to: asked.method, &context)
    } catch {
      return fail(error, because: asked.method)
    }
    if channels[place].phase == .closed { remove(place) } else { resume(place) }
  }

  /// Sends the confirms of one batch of replies.
  mutating func flushConfirms() {
    for number in confirming {
      if let place = place(of: number) { channels[place].flushConfirms(&context) }
    }
    confirming.removeAll(keepingCapacity: true)
  }

  /// Tells a client that it has to wait, once it published although the broker is short.
  mutating func tellBlocked() {
    guard let alarm, context.hasPublished, client.hearsBlocked, !hasToldBlocked else { return }
    hasToldBlocked = true
    send(.blocked(reason: alarm))
  }
}
