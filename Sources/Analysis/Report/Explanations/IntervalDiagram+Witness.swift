import Checkers
import Environment
import Harness
package import Judging
import Operations

extension IntervalDiagram {
  /// The diagram of a violation and the least of the history that shows it.
  package init(_ minimal: MinimalWitness, names: HistoryNames = .own) {
    let header = minimal.history.header
    let source = WitnessDraft(minimal, names: names)
    let (rows, omitted) = source.draft.shown(near: minimal.witness.to)
    let instants = Set(rows.flatMap(\.instants)).sorted()
    let queue = header.queues.first { $0.id == minimal.queue }
    let who = queue.map { names.areImported ? $0.name : "\($0.name) (\($0.kind.displayName))" }
    title =
      "\(minimal.guarantee.rawValue) violated by "
      + (minimal.guarantee == .cleanLogs ? "the broker logs" : who ?? "a queue")
    meaning = "Guarantee: \(minimal.guarantee.facts.promise)."
    finding = "Found: \(names.text(minimal.witness.statement))."
    lanes = DiagramDraft.lanes(of: rows, over: instants) { key in
      switch key {
      case .client(let client):
        names.areImported
          ? source.importedName(of: client)
          : Self.label(of: client, in: header, connectedTo: source.nodes[client])
      case .brokers: names.areImported ? "queue" : "brokers"
      case .faults: "faults"
      }
    }
    columns = instants.map(\.text)
    axis = "time"
    omittedRows = omitted
    notes =
      ["Not to scale: each step is one instant, in order of time."]
      + (omitted > 0 ? ["\(Readable.counted(omitted, "more row")) not drawn."] : [])
      + (minimal.witness.text == minimal.original.text
        ? [] : ["In the whole history: \(names.text(minimal.original.statement))."])
      + minimal.evidenceSentences
  }

  private static func label(
    of client: ClientID, in header: HistoryHeader, connectedTo node: NodeID?
  ) -> String {
    let known = header.clients.first { $0.id == client }
    let role = known.map { "\($0.role.rawValue), " } ?? ""
    let place = (node ?? known?.node).map { " on \($0)" } ?? ""
    return "\(role)client \(client)\(place)"
  }
}

extension MinimalWitness {
  /// How far it was reduced, and what that proves.
  var evidenceSentences: [String] {
    let kept =
      "Counterexample: \(Readable.counted(history.events.count, "event")) and "
      + "\(Readable.counted(messages.count, "message")), of "
      + "\(Readable.counted(history.events.count + removedEvents, "event")) and "
      + "\(Readable.counted(messages.count + removedMessages, "message"))."
    switch evidence {
    case .alone(let isMinimal):
      let rest =
        !isMinimal
        ? "It may not be minimal."
        : messages.isEmpty ? "" : "It is minimal."
      return [
        kept,
        "Verified: checked on its own, it violates \(guarantee.rawValue)."
          + (rest.isEmpty ? "" : " \(rest)"),
      ]
    case .wholeHistory(let reason):
      return [kept, "The violation needs the whole history: \(reason)."]
    }
  }
}
