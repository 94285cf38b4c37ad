import Environment
import Harness
import Judging
import Operations
import Simulator

/// timeline.txt: the faults, node logs, client events and violations of a simulated run, in order.
struct MergedTimeline {
  static let fileName = "timeline.txt"

  private let header: HistoryHeader
  /// The client and the wording of each operation in progress.
  private var operations: [OperationID: (client: String, text: String)] = [:]
  private var clients: [SessionID: String] = [:]
  private var lines: [String] = []

  init(_ history: History, log: [NodeLogLine], reproduce: String) {
    header = history.header
    lines = ["# \(header.name), seed \(header.seed); virtual seconds", "# rerun: \(reproduce)"]
    var pending = log[...]
    for event in history.events {
      while let line = pending.first, line.at <= event.at {
        add(line.text, from: "\(line.node)", at: line.at)
        pending.removeFirst()
      }
      if let (source, text) = describe(event.event) { add(text, from: source, at: event.at) }
    }
    for line in pending { add(line.text, from: "\(line.node)", at: line.at) }
  }

  var text: String { lines.joined(separator: "\n") + "\n" }

  /// Seconds with six decimals, right-aligned.
  static func timestamp(_ time: Instant) -> String {
    let fraction = String(1_000_000 + time.nanoseconds / 1_000 % 1_000_000).dropFirst()
    let text = "\(time.nanoseconds / 1_000_000_000).\(fraction)"
    return String(repeating: " ", count: max(0, 11 - text.count)) + text
  }

  private mutating func add(_ text: String, from source: String, at time: Instant) {
    let padding = String(repeating: " ", count: max(1, 18 - source.count))
    lines.append("\(Self.timestamp(time))  \(source)\(padding)\(Readable.printable(text))")
  }

  private mutating func describe(_ event: Event) -> (String, String)? {
    switch event {
    case .invoked(let invocation):
      let client = name(of: invocation.client)
      let text = "\(Self.describe(invocation.action)) on \(name(of: invocation.queue))"
      operations[invocation.operation] = (client, text)
      return (client, text)
    case .completed(let id, let outcome):
      guard let operation = operations.removeValue(forKey: id) else { return nil }
      return (operation.client, "\(operation.text): \(Self.describe(outcome))")
    case .delivered(let delivery):
      let text = "\(Self.describe(delivery.receipt)) from \(name(of: delivery.queue))"
      return (name(of: delivery.receipt.session), text)
    case .settled(let settlement):
      let range = settlement.multiple ? "up to tag" : "tag"
      return (name(of: settlement.session), "\(settlement.kind.name) \(range) \(settlement.tag)")
    case .returned(let session, let message): return (name(of: session), "\(message) returned")
    case .sessionOpened(let opening):
      let client = name(of: opening.client)
      clients[opening.session] = client
      return (client, "connected to \(opening.node)")
    case .sessionLost(let session, let reason):
      return (name(of: session), "session lost: \(reason.words)")
    case .fault(let fault):
      let nodes = fault.nodes.map { " \($0)" }.joined()
      let detail = fault.detail.isEmpty ? "" : ": \(fault.displayDetail)"
      return ("FAULT", "step \(fault.fault) \(fault.name)\(nodes) \(fault.stage.name)\(detail)")
    case .broker(let observed): return describe(observed)
    case .phase(let phase): return ("PHASE", phase.name)
    case .written, .answered, .watched: return nil
    }
  }

  private func describe(_ event: BrokerEvent) -> (String, String) {
    if let violation = SimulatorViolation(event) {
      return ("VIOLATION", "\(violation.name): \(violation.detail)")
    }
    var words = [event.kind.name]
    if let node = event.node { words.append("\(node)") }
    if let queue = event.queue { words.append(name(of: queue)) }
    if !event.detail.isEmpty { words.append("(\(event.displayDetail))") }
    return ("monitor", words.joined(separator: " "))
  }

  private static func describe(_ action: Action) -> String {
    switch action {
    case .publish(let message): "publish \(message)"
    case .consume(let prefetch): "consume with prefetch \(prefetch)"
    default: "\(action)"
    }
  }

  private static func describe(_ outcome: Outcome) -> String {
    switch outcome {
    case .ok(.message(let receipt)): describe(receipt)
    case .ok(let answer): "\(answer)"
    case .fail(let failure): "failed (\(failure.name))"
    case .info(let doubt): "indeterminate (\(doubt))"
    }
  }

  private static func describe(_ receipt: Receipt) -> String {
    "\(receipt.redelivered ? "redelivery" : "delivery") of \(receipt.message), tag \(receipt.tag)"
  }

  private func name(of client: ClientID) -> String {
    let index = Int(client.rawValue)
    let role = index < header.clients.count ? header.clients[index].role.rawValue : "client"
    return "\(role) \(client)"
  }

  private func name(of session: SessionID) -> String { clients[session] ?? "session \(session)" }

  private func name(of queue: QueueID) -> String {
    header.queues.first { $0.id == queue }?.name ?? "queue \(queue)"
  }
}
