import Environment
import Harness
import Judging
import Operations

/// What keeps a run's result from holding elsewhere, as Markdown sentences.
struct ThreatsToValidity {
  private let run: RunResult
  private let control: RunResult?

  init(_ result: CompareResult) {
    run = result.run
    control = result.control
  }

  /// One sentence or two a threat.
  var items: [String] {
    (run.isAttached ? [attached] : [netTick, relays]) + kills
      + [clients] + (run.isAttached ? [] : [machines]) + backlog + [sample]
      + (control == nil ? [noControl] : [])
      + [untried]
  }

  private var netTick: String {
    let used = Readable.setting(run.cluster.netTick)
    let text = "**Net tick.** Nodes here give up an unreachable peer after \(used)"
    if run.cluster.netTick == .seconds(60) { return text + ", RabbitMQ's default." }
    return text + "; RabbitMQ's default is 60 s. Partitions of the same length have other effects "
      + "there: shorter ones may pass unnoticed."
  }

  private var attached: String {
    "**A cluster of somebody else.** Stoat did not start it: its settings, machines, load and "
      + "network are what they are, and nothing is known of them here. Faults befall the "
      + "connections of clients only, through a relay between them and the brokers."
  }

  private var relays: String {
    if run.droppedPackets {
      return "**Packets between nodes, relays for clients.** Links between nodes were cut by "
        + "dropping their packets. The links of clients, and all other troubles of links, are "
        + "those of a process that passes bytes on, and every message takes one more hop."
    }
    let streams =
      "Links between nodes are byte streams through a process that stops passing bytes on"
    if run.disorderedPackets {
      return "**Relays beside a network.** \(streams) when they are cut; packets were lost, "
        + "doubled or reordered by the kernels of the hosts. Every message takes one more hop."
    }
    return "**Relays, not a network.** \(streams). Losing, doubling, reordering or damaging single "
      + "packets cannot be shown this way, and every message takes one more hop."
  }

  private var clients: String {
    "**Clients stay with their node.** While that is down or cut off they publish nothing, or what "
      + "they publish is refused, and they connect to it again. Applications that go on through "
      + "another node wait for less time, and are refused less."
  }

  private var kills: [String] {
    guard run.schedule.steps.contains(where: { $0.name == "kill" }) else { return [] }
    return [
      "**Kills are not power cuts.** `kill -9` ends a process, but the kernel keeps what the "
        + "process had written; data that was never synced to disk survives here and would not "
        + "survive a power cut."
    ]
  }

  private var machines: String {
    let hosts = run.hosts
    guard hosts.count > 1 else {
      let place = hosts.first.map { "All nodes were on \($0) and share" }
      return "**One machine.** \(place ?? "All nodes and all clients share") its processors, disk "
        + "and clock: times are not those of a cluster of machines, and clocks cannot disagree."
    }
    return "**Hosts as they are.** The nodes were spread over \(Readable.list(hosts)), the clients "
      + "ran beside the controller. Whether these are machines of their own, and how their clocks "
      + "agree, is not known here; all times are by the controller's clock."
  }

  /// How many messages wait when a fault strikes depends on the consumers, and what waits can be
  /// lost.
  private var backlog: [String] {
    let waiting = Self.backlog(of: run)
    if waiting.isEmpty { return [] }
    let calm = control.map { Self.backlog(of: $0) } ?? []
    let title =
      calm.isEmpty ? "Messages waited for consumers." : "Consumers were slower than publishers."
    let others = calm.isEmpty ? "" : "; in the control run without faults \(Readable.list(calm))"
    return [
      "**\(title)** So many confirmed messages waited at one time: \(Readable.list(waiting))"
        + "\(others). What waits in a queue can be lost with a node, so that the number of lost "
        + "messages depends on how fast consumers are."
    ]
  }

  /// `mirrored 812 of 2,030`, of the queues in which one in twenty confirmed messages or more
  /// waited at one time.
  private static func backlog(of run: RunResult) -> [String] {
    run.queues.compactMap { queue in
      guard let waiting = queue.count(.mostWaiting), let confirmed = queue.count(.confirmed),
        waiting > 0, waiting * 20 >= confirmed
      else { return nil }
      return MarkdownText.plain(run.label(of: queue))
        + " \(Readable.count(waiting)) of \(Readable.count(confirmed))"
    }
  }

  private var sample: String {
    "**One run.** What was not lost in one run may be lost in the next: timing differs although "
      + "the plan is the same. “Held” means that this run did not break it."
  }

  private var noControl: String {
    "**No control run.** Nothing shows that the same workload is free of violations without faults."
  }

  /// What the run has no word on.
  var untried: String {
    let made = run.faultCourses.filter(\.isProved).map(\.step.name)
    let wasPartitioned = run.timeline.brokerEvents.contains { $0.event.kind == .partitioned }
    let tried = Set(made.compactMap { FaultKind(rawValue: $0) }.flatMap(\.form.tries))
    let missing = Trouble.allCases.filter {
      !tried.contains($0) && !(wasPartitioned && $0 == .partitions)
    }.map(\.rawValue)
    let never = ["clock changes", "full or failing disks", "power cuts", "changes of membership"]
    let spans = run.faultSpans.filter(\.isProved)
    let isOverlapping = spans.indices.contains { place in
      spans[..<place].contains { $0.overlaps(spans[place].from, spans[place].from) }
    }
    let together = isOverlapping ? [] : ["several faults at once"]
    return "**Not tried in this run:** "
      + "\((missing + never + together).joined(separator: ", "))."
  }
}
