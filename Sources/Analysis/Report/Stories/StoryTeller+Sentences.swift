import Environment
import Harness
import Judging
import Operations

extension StoryTeller {
  /// The life of a message in a few sentences: who published it through which node, who led the
  /// queue and what was broken then, what happened next, how it ended.
  func sentences(
    _ events: [LifeEvent], queue: QueueResult, from: Instant, to: Instant
  ) -> [String] {
    var sentences = publish(events)
    sentences.append(faults(from: from, to: to))
    sentences.append(leaders(queue.description.id, from: from, to: to))
    if !events.isEmpty { sentences.append(deliveries(events)) }
    sentences.append(proof(queue.description.id, from: from, to: to))
    return sentences.filter { !$0.isEmpty }
  }

  private func publish(_ events: [LifeEvent]) -> [String] {
    guard
      let begin = events.first(where: { if case .invoked = $0.kind { true } else { false } }),
      case .invoked(let client, _) = begin.kind
    else { return events.isEmpty ? [] : ["No publish of it is in the history."] }
    var node = ""
    var end = "Its publish never ended."
    for event in events {
      switch event.kind {
      case .written(let party, _): node = ", connected to \(words.node(party)),"
      case .ended(let outcome):
        end = words(for: outcome, after: event.at - begin.at)
      default: break
      }
    }
    return ["Client \(client)\(node) published it at \(Readable.moment(begin.at)).", end]
  }

  private func words(for outcome: Outcome, after time: Duration) -> String {
    let after = Readable.duration(time)
    switch outcome {
    case .ok: return "It was confirmed \(after) later."
    case .fail(.notWritten): return "The publish failed: it was not sent."
    case .fail(.returned): return "The broker returned it \(after) later as unroutable."
    case .info(let doubt):
      return "The publish was indeterminate after \(after): \(doubt.words.long)."
    }
  }

  /// The faults in force at the beginning, and what was added until the end.
  func faults(from: Instant, to: Instant) -> String {
    let then = spans.filter { $0.overlaps(from, from) }
    let later = spans.filter { !then.contains($0) && $0.overlaps(from, to) }
    var text =
      then.isEmpty
      ? "No fault was active" : "Active faults: \(Readable.list(then.map(describe)))"
    let last = spans.last { span in span.over.map { $0 < from } ?? false }
    if then.isEmpty, let last, let over = last.over {
      text += " (\(last.label) ended at \(Readable.moment(over)))"
    }
    if !later.isEmpty { text += "; later \(Readable.list(later.map(describe)))" }
    return text + "."
  }

  /// Who led the queue at the beginning, and until the end.
  private func leaders(_ queue: QueueID, from: Instant, to: Instant) -> String {
    let leaders = traces.stories.brokerEvents.filter {
      $0.event.kind == .leader && $0.event.queue == queue && $0.event.node != nil
    }
    guard let leader = leaders.last(where: { $0.at <= from }) else {
      return "The queue's leader at that time is unknown."
    }
    let text =
      "The queue was led by \(leader.event.leaderWords), as last seen at "
      + Readable.moment(leader.at)
    let next = leaders.filter { $0.at > from && $0.at <= to }
    if next.count > 3 { return text + "; the leader changed \(next.count) times until the end." }
    let changes = next.map {
      "by \($0.event.leaderWords) from \(Readable.moment($0.at))"
    }
    return text + (changes.isEmpty ? "." : ", then \(Readable.list(changes)).")
  }

  private func describe(_ span: FaultSpan) -> String {
    let proof = span.isProved ? "" : ", not verified"
    return "\(span.label) (since \(Readable.moment(span.from))\(proof))"
  }

  private func deliveries(_ events: [LifeEvent]) -> String {
    let deliveries = events.compactMap { event -> String? in
      guard case .delivered(let party, _, _, let redelivered) = event.kind else { return nil }
      let mark = redelivered ? " (redelivered)" : ""
      return "to \(words.text(party)) at \(Readable.moment(event.at))\(mark)"
    }
    if deliveries.isEmpty { return "No consumer ever received it." }
    let shown = Readable.list(Array(deliveries.prefix(4)))
    let more = deliveries.count > 4 ? " and \(deliveries.count - 4) more times" : ""
    let isAcked = events.contains { event in
      if case .settled(_, .ack) = event.kind { true } else { false }
    }
    return "It was delivered \(shown)\(more). "
      + (isAcked ? "It was acknowledged." : "No consumer acknowledged it.")
  }

  private func proof(_ queue: QueueID, from: Instant, to: Instant) -> String {
    let proofs = traces.stories.brokerEvents.filter { record in
      record.event.queue == queue && record.at >= from && record.at <= to
        && (record.event.kind == .drained || record.event.kind == .undrained)
    }
    guard let last = proofs.last else { return "" }
    let detail = last.event.detail.isEmpty ? "" : " (\(last.event.displayDetail))"
    return last.event.kind == .drained
      ? "The queue was confirmed empty at \(Readable.moment(last.at))\(detail)."
      : "The queue could not be confirmed empty by \(Readable.moment(last.at))\(detail)."
  }

  /// The message's life in a few words: `published at 16.204 s, confirmed, never received`.
  func gist(_ events: [LifeEvent]) -> String {
    if events.isEmpty { return "" }
    var words: [String] = []
    var deliveries = 0
    for event in events {
      switch event.kind {
      case .invoked: words.append("published at \(Readable.moment(event.at))")
      case .ended(.ok): words.append("confirmed")
      case .ended(.fail): words.append("failed")
      case .ended(.info): words.append("indeterminate")
      case .delivered: deliveries += 1
      default: break
      }
    }
    let times = ["never received", "received once", "received twice"]
    words.append(
      deliveries < times.count ? times[deliveries] : "received \(Readable.count(deliveries)) times")
    return words.joined(separator: ", ")
  }

  /// The moments that decide, as marks of a chart.
  func moments(_ events: [LifeEvent], queue: QueueID, to: Instant) -> [Story.Moment] {
    if events.isEmpty { return [] }
    var deliveries = 0
    var moments = events.compactMap { event -> Story.Moment? in
      switch event.kind {
      case .invoked: return Story.Moment(at: event.at, name: "published", shape: .plain)
      case .ended(.ok): return Story.Moment(at: event.at, name: "confirmed", shape: .good)
      case .ended(.fail): return Story.Moment(at: event.at, name: "failed", shape: .bad)
      case .ended(.info): return Story.Moment(at: event.at, name: "indeterminate", shape: .plain)
      case .delivered:
        deliveries += 1
        return Story.Moment(
          at: event.at, name: deliveries > 1 ? "duplicate" : "received",
          shape: deliveries > 1 ? .bad : .good)
      case .settled(_, .ack): return Story.Moment(at: event.at, name: "acked", shape: .plain)
      default: return nil
      }
    }
    moments = Array(moments.prefix(Story.markLimit))
    let proof = traces.stories.brokerEvents.last { record in
      record.event.queue == queue && record.event.kind == .drained && record.at <= to
    }
    let isLost = deliveries == 0 && events.contains { $0.kind == .ended(.ok(.confirmed)) }
    if let proof, let last = moments.last, proof.at >= last.at {
      moments.append(
        Story.Moment(
          at: proof.at, name: isLost ? "queue empty: lost" : "queue empty",
          shape: isLost ? .bad : .plain))
    }
    return moments
  }
}

extension BrokerEvent {
  /// Every node that was seen to lead: each side of a partition may have a leader of its own.
  fileprivate var leaderWords: String {
    guard case .leaders(let nodes) = evidence, nodes.count > 1 else {
      return node?.description ?? "an unknown node"
    }
    return Readable.list(nodes.map(\.description)) + " at once"
  }
}
