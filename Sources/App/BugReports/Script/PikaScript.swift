import CScripts
import Environment
import Exploration
import Features
import Harness
import Operations
import Sessions

/// Why a run cannot be written as a script, as a clause.
struct ScriptRefusal: Error, Hashable {
  let reason: String

  init(_ reason: String) { self.reason = reason }
}

/// reproduce.py: the queues, clients and faults of a run, and a check for its symptom.
struct PikaScript: Sendable {
  /// How long the load goes on after the last step, at most, before the check begins.
  private static let longestTail = Duration.seconds(10)

  private let title: String
  private let steps: [InjectedFault]
  private var statements: [Statement] = []
  /// What a control could leave out, the likeliest cause first.
  let ingredients: [Ingredient]
  /// What the run's clients did and the script's do not.
  let omissions: [String]
  /// Names the behaviours of the run that the script lacks; nil if it has them all.
  let behaviourNote: String?

  /// All queues of the plan get their clients, but only `queues` can show the symptom.
  init(
    _ title: String, of plan: TestPlan, checking queues: [QueuePlan], steps: [InjectedFault],
    symptom: Symptom, defaults: QueueDefaults, enablesKhepri: Bool
  ) throws(ScriptRefusal) {
    let gone = steps.filter(\.fault.kind.isPermanent).flatMap(\.nodes)
    let nodes = plan.nodes.filter { !gone.contains($0) }
    let clients = try ScriptClients(
      plan, on: nodes, defaults: defaults, tracksOffsets: symptom.kind == .skippedOffsets)
    let faults = try ScriptFaults(steps, of: plan, rate: clients.rate)
    (self.title, self.steps, omissions) = (title, steps, clients.omissions)
    let omitted = clients.omittedBehaviours.joined(separator: "; ")
    behaviourNote =
      omitted.isEmpty
      ? nil : "The script leaves out or only approximates these behaviours of the run: \(omitted)."
    let harmful = steps.reversed().filter { !$0.fault.kind.isRestoring }
    ingredients = harmful.map { .fault($0.id) } + clients.ingredients

    if enablesKhepri {
      statements.append(Statement(#"on("n1", "rabbitmqctl enable_feature_flag khepri_db")"#))
    }
    statements += clients.declarations + clients.starts(late: false)
    statements.append(
      Statement("assert within(60, lambda: confirmed), \"no publish is confirmed\""))
    let late = clients.starts(late: true)
    if !late.isEmpty {
      statements += ScriptFaults.traffic(of: .seconds(2), rate: clients.rate) + late
    }
    statements += faults.statements
    let rest = max(.zero, plan.load - (steps.last?.began ?? .zero))
    if !symptom.isCrash {
      let tail = steps.isEmpty ? rest : min(rest, Self.longestTail)
      statements += ScriptFaults.traffic(of: tail, rate: clients.rate)
    }
    // A further consumer can end the very stall that leaves messages stuck.
    if symptom.kind == .loss
      || (symptom.kind == .stuckMessages && !clients.consume(fromAll: queues))
    {
      statements += clients.drain(queues)
    }
    if symptom.kind == .loss, queues.contains(where: { !$0.kind.isLog }) {
      let stuck = Self.stuckMessages(in: queues, asking: nodes[0])
      statements.append(Statement("assert not \(stuck), \"messages are stuck, which is no loss\""))
    }
    let check = try Self.check(for: symptom, of: queues, on: nodes, clients: clients, load: rest)
    statements.append(
      Statement(
        "bug = \(check)",
        #"print(f"BUG: {bug}" if bug else f"The bug did not show in {len(confirmed)} messages.")"#))
  }

  private static func check(
    for symptom: Symptom, of queues: [QueuePlan], on nodes: [NodeID], clients: ScriptClients,
    load: Duration
  ) throws(ScriptRefusal) -> String {
    let names = Python.list(queues.map(ScriptClients.name))
    switch symptom.kind {
    case .loss:
      if let key = queues.lazy.compactMap(droppingKey).first {
        throw ScriptRefusal("a script cannot tell a loss from what a queue drops by its \(key)")
      }
      return "find_lost_messages(\(names))"
    case .stall:
      let seconds = Python.seconds(.seconds(39) + clients.longestPause * 2)
      return "find_stalled_clients(\(names), \(seconds))"
    case .stuckMessages: return stuckMessages(in: queues, asking: nodes[0])
    case .skippedOffsets:
      if let key = queues.lazy.compactMap(droppingKey).first {
        throw ScriptRefusal("a script cannot tell a skip from what a stream drops by its \(key)")
      }
      return "find_skipped_offsets(\(names), 20)"
    case .partition: return "find_partition(\(Python.list(nodes)))"
    case .crash(let crash):
      guard let mark = crash.mark else { throw ScriptRefusal("the crash report names no function") }
      // Erlang prints a frame with a colon or as a tuple, and some reasons as words.
      let name = mark.filter { $0.isLetter || $0.isNumber || "_:-/'".contains($0) }
      let reason = String(
        crash.reason.drop { !$0.isLetter }.prefix { $0.isLetter || "_ ".contains($0) })
      let patterns: [String] = [
        name.replacing(":", with: "[:,]") + "\\b", reason.replacing("_", with: "[_ ]"),
      ]
      return "find_crashes(\(Python.list(patterns)), \(load.components.seconds + 15))"
    case .other(let guarantee):
      throw ScriptRefusal("a script has no check for the guarantee \(guarantee)")
    }
  }

  private static func stuckMessages(in queues: [QueuePlan], asking node: NodeID) -> String {
    let names = queues.filter { !$0.kind.isLog }.map(ScriptClients.name)
    return "find_stuck_messages(\(Python.list(names)), \"\(node)\")"
  }

  /// A setting by which a queue may drop messages on purpose.
  private static func droppingKey(of queue: QueuePlan) -> String? {
    if queue.options.messageTTL > .zero { return "message-ttl" }
    let entries = [queue.options.arguments, queue.policy, queue.operatorPolicy].flatMap(\.entries)
    let keys = ["message-ttl", "max-length", "max-length-bytes", "max-age", "expires"]
    return entries.first { entry in
      let key = entry.key.removingBytePrefix("x-") ?? entry.key
      return keys.contains(key)
        || (key == "delivery-limit" && (0..<1_000).contains(entry.value.integer ?? 0))
    }?.key
  }

  /// What the control does without this ingredient, after "the control".
  func describeControl(without ingredient: Ingredient) -> String {
    switch ingredient {
    case .fault(let id):
      "leaves out the step \"\(steps.first { $0.id == id }?.instruction ?? "")\""
    case .queueArguments: "declares the queues without their optional arguments"
    case .clientBehaviour: "has only plain publishers and consumers"
    }
  }

  func text(controlling ingredient: Ingredient?) -> String {
    let control = ingredient.map { " With --control, it \(describeControl(without: $0))." } ?? ""
    let header =
      [
        "\"\"\"\(title.filter { $0 != "\"" && $0 != "\\" }).", "",
        "Start it with run.sh.\(control)", "\"\"\"",
      ]
    let note = behaviourNote.map { ["# " + $0.filter { !$0.isNewline }] } ?? []
    let main = statements.lines(controlling: ingredient)
    let parts = ScriptParts(String(cString: stoat_reproduction_parts()), usedBy: main)
    let lines: [[String]] = [header, note, [""], parts.lines, ["", ""], main]
    return lines.joined().map { $0 + "\n" }.joined()
  }
}
