import Checkers
import Judging
import Operations

/// Puts single events of a history into words, for stories and explanations.
struct StepWords {
  /// What everything else is called.
  var names = HistoryNames.own
  /// What a queue is called: `the mirrored queue`.
  let label: (QueueID) -> String

  func words(
    for event: LifeEvent, of message: MessageID? = nil, delivery: Int,
    after earlier: ArraySlice<LifeEvent>
  ) -> (text: String, isKey: Bool) {
    switch event.kind {
    case .invoked(let client, let queue):
      let who = message.map { names.name(of: client, publishing: $0) } ?? "client \(client)"
      return ("\(who) began to publish it to \(label(queue))", false)
    case .written(let party, let sequence):
      let number = sequence > 0 ? ", sequence number \(sequence)" : ""
      return ("sent to \(node(party))\(number)", false)
    case .ended(let outcome): return (words(for: outcome), outcome.isConfirmed)
    case .answered(let party, let positive, let multiple):
      let with = multiple ? ", together with earlier publishes" : ""
      let word = positive ? "confirmed" : "nacked"
      let late = Self.hasEnded(earlier) ? ", after the publish had already ended" : ""
      return ("\(node(party)) \(word) it\(with)\(late)", true)
    case .returned(let party): return ("\(node(party)) returned it as unroutable", true)
    case .delivered(let party, let queue, let tag, let redelivered):
      let mark = redelivered ? "redelivered=true" : "redelivered=false"
      let tags = names.areImported ? "" : ", tag \(tag)"
      let flags = names.knowsFlags ? ", \(mark)" : ""
      let from = queue.map { " from \(label($0))" } ?? ""
      let again = delivery > 1 ? "delivered again" : "delivered"
      let text = "\(again)\(from) to \(text(party))\(tags)\(flags)"
      return (text, delivery > 1 || Self.isFailed(earlier))
    case .settled(let party, let kind): return ("\(client(party)) \(kind.words)", kind.isFinal)
    case .holdLost(let party, let reason):
      let why = reason.isEmpty ? "" : " (\(reason))"
      return ("\(text(party)) lost its session\(why) with the message unacked", false)
    }
  }

  private static func hasEnded(_ events: ArraySlice<LifeEvent>) -> Bool {
    events.contains { if case .ended = $0.kind { true } else { false } }
  }

  /// Whether the publish was never made or had failed, so that any delivery is wrong.
  private static func isFailed(_ events: ArraySlice<LifeEvent>) -> Bool {
    var wasInvoked = false
    for event in events {
      if case .invoked = event.kind { wasInvoked = true }
      if case .ended(.fail) = event.kind { return true }
    }
    return !wasInvoked
  }

  private func words(for outcome: Outcome) -> String {
    switch outcome {
    case .ok(.confirmed): "confirmed"
    case .ok: "accepted"
    case .fail where names.areImported: "the publish failed"
    case .info where names.areImported: "the publish is indeterminate"
    case .fail(.notWritten): "the publish failed: it was not sent"
    case .fail(.returned): "the publish failed: returned as unroutable"
    case .info(let doubt): "the publish is indeterminate: \(doubt.words.long)"
    }
  }

  func words(for fault: FaultEvent) -> String {
    let nodes = fault.nodes.map(\.description).joined(separator: "+")
    let what = nodes.isEmpty ? fault.name : "\(fault.name) \(nodes)"
    let detail = fault.detail.isEmpty ? "" : " (\(fault.displayDetail))"
    switch fault.stage {
    case .began: return "\(what) began"
    case .proved: return "\(what) verified\(detail)"
    case .unproved: return "\(what) injected, but not verified\(detail)"
    case .failed: return "\(what) failed\(detail)"
    case .skipped: return "\(what) skipped\(detail)"
    case .superseded: return "\(what) superseded\(detail)"
    }
  }

  /// `isBrief` names the pattern that a log line matched instead of quoting the line.
  func words(for event: BrokerEvent, isBrief: Bool = false) -> String {
    let node = event.node.map { "\($0) " } ?? ""
    let detail = event.detail.isEmpty ? "" : " (\(event.displayDetail))"
    switch event.kind {
    case .leader: return "\(node)is the queue leader\(detail)"
    case .drained: return "the queue was confirmed empty\(detail)"
    case .emptied: return "the queue was reported empty over AMQP\(detail)"
    case .undrained: return "the queue could not be confirmed empty\(detail)"
    case .nodeUp: return "\(node)is \(event.serviceWords)\(detail)"
    case .nodeDown: return "\(node)is not responding\(event.stateWords ?? detail)"
    case .bootRetried: return "\(node)hung during boot and was restarted\(detail)"
    case .healed: return "no responding node reports a partition\(detail)"
    case .partitioned: return "a node reported a partition\(detail)"
    case .unsynchronised: return "a mirror is unsynchronised\(detail)"
    case .synchronised: return "all mirrors are synchronised\(detail)"
    case .logged:
      if let crash = BrokerCrash(event) { return "\(node)logged a crash: \(crash.text)" }
      let pattern = String(event.detail.prefix { $0 != ":" })
      return isBrief ? "\(node)logged \(pattern)" : "\(node)logged\(detail)"
    case .queueOperation: return "\(node)had an operation on a churned queue\(detail)"
    case .replicas: return "\(node)reported the queue's replicas\(detail)"
    case .electionStarted: return "\(node)started an election"
    case .electionWon: return "\(node)won an election"
    case .snapshotTaken: return "\(node)took a snapshot"
    case .snapshotInstalled: return "\(node)installed a snapshot"
    case .booting: return "\(node)began to boot"
    case .nodeState: return "\(node)status\(event.stateWords ?? detail)"
    }
  }

  /// `client 4 on n2`.
  func text(_ party: Party) -> String {
    names.areImported ? client(party) : "\(client(party)) on \(node(party))"
  }

  func client(_ party: Party) -> String {
    if names.areImported { return names.name(of: party.session) }
    return party.client.map { "client \($0)" } ?? "the client of session \(party.session)"
  }

  func node(_ party: Party) -> String { party.node?.description ?? "an unknown node" }
}

extension BrokerEvent {
  /// What a node that was seen to be up did. It answers questions about the cluster before it takes
  /// clients, so that the one does not say the other.
  var serviceWords: String {
    guard case .node(let state) = evidence, let isPortOpen = state.isPortOpen else {
      return "running, client port not checked"
    }
    return isPortOpen ? "running and accepting clients" : "running, client port closed"
  }

  /// The node's state, which `detail` only repeats; nil where it was not recorded.
  fileprivate var stateWords: String? {
    guard case .node(let state) = evidence else { return nil }
    return ": \(StoredDetail.reworded(state.description))"
  }
}

extension Doubt {
  /// Why nobody can tell, in a word or two and as a clause.
  var words: (short: String, long: String) {
    switch self {
    case .timeout: ("timed out", "timed out")
    case .connectionLost: ("connection lost", "the connection was lost")
    case .channelClosed(let code):
      ("channel closed, \(code)", "the broker closed the channel (\(code))")
    case .nacked: ("nacked", "nacked")
    case .runEnded: ("run ended", "the run ended first")
    }
  }
}

extension SettlementKind {
  fileprivate var words: String {
    switch self {
    case .ack: "acknowledged it"
    case .requeue: "requeued it with basic.nack"
    case .discard: "rejected it without requeue"
    case .reject: "requeued it with basic.reject"
    }
  }
}
