import Applications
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
    [run.isAttached ? attached : relays] + kills + disks
      + [clients] + (run.isAttached ? [] : [machines]) + backlog + [sample]
      + (control == nil ? [noControl] : [])
      + [untried]
  }

  private var attached: String {
    if run.isDisrupted {
      return
        "**Attached cluster.** Stoat did not start the cluster. It injected the faults as the "
        + "faults file says, and took the partition handling from there. The management API "
        + "shows no logs and no contents of replicas, and blocks until a partition is detected."
    }
    return "**Attached cluster.** Stoat did not start the cluster and does not know its settings, "
      + "machines, load or network. Faults affect only client connections, through a TCP proxy."
  }

  private var relays: String {
    if run.droppedPackets {
      return "**Packet filters between nodes, TCP proxies for clients.** Partitions dropped the "
        + "packets between nodes. Client connections and other link faults go through a TCP "
        + "proxy, which adds one hop."
    }
    let streams = "Links between nodes go through TCP proxies, which stop forwarding in a partition"
    if run.disorderedPackets {
      return "**TCP proxies and packet faults.** \(streams). The hosts' kernels lost, duplicated "
        + "or reordered packets. The proxies add one hop."
    }
    return "**TCP proxies, not a network.** \(streams). They cannot lose, duplicate, reorder or "
      + "corrupt single packets, and they add one hop."
  }

  private var clients: String {
    if let application = run.judgement.application {
      if run.hasApplicationCheck || application.summary?.promised != nil {
        return "**The application reports its own work.** Stoat cannot tell whether that is true."
      }
      return "**Only the wire is observed.** Stoat sees neither a message that never left the "
        + "application nor what a consumer did with one."
    }
    let moving = run.queues.count { run.failsOver($0.description) }
    if moving > 0 {
      let clients = moving == run.queues.count ? "Clients" : "Some clients"
      return "**\(clients) fail over.** They move to the next node when their connection ends. A "
        + "load balancer may choose another node, or take longer."
    }
    return "**Clients do not fail over.** A client reconnects to the same node, and cannot publish "
      + "while that node is down or partitioned. Applications that fail over see shorter outages."
  }

  private var kills: [String] {
    guard run.schedule.steps.contains(where: { $0.name == "kill" }) else { return [] }
    return [
      "**A kill is not a power failure.** After `kill -9` the kernel keeps what the process wrote, "
        + "so data that was never synced to disk survives. The `power-loss` fault discards it."
    ]
  }

  private var disks: [String] {
    let kinds = run.schedule.steps.compactMap { FaultKind(rawValue: $0.name) }
    guard kinds.contains(where: { $0.needsFaultFileSystem }) else { return [] }
    return [
      "**Simulated disks.** Stoat injected the disk faults in software, which changes the timing "
        + "of I/O. Its disks honour every sync and never write data back on a timer; real drives "
        + "and file systems may keep more or less in a power loss."
    ]
  }

  private var machines: String {
    let hosts = run.hosts
    guard hosts.count > 1 else {
      let place = hosts.first.map { "All nodes were on \($0) and share" }
      return "**One machine.** \(place ?? "All nodes and all clients share") its CPUs, disk and "
        + "clock. Timings differ from those of separate machines, and only clock faults cause skew."
    }
    return "**Remote hosts.** The nodes ran on \(Readable.list(hosts)), and the clients on the "
      + "controller. Stoat does not know whether the hosts share hardware or have clock skew; all "
      + "times are from the controller's clock."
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
      "**\(title)** Peak backlog of confirmed messages: \(Readable.list(waiting))\(others). A "
        + "backlog can be lost with a node, so the number of lost messages depends on consumer "
        + "speed."
    ]
  }

  /// `mirrored 812 of 2,030`, of the queues in which one in twenty confirmed messages or more
  /// waited at one time.
  private static func backlog(of run: RunResult) -> [String] {
    run.queues.compactMap { queue in
      guard let waiting = queue.count(.mostWaiting), let confirmed = queue.count(.confirmed),
        queue.kind != .stream, waiting > 0, waiting * 20 >= confirmed
      else { return nil }
      return run.label(of: queue).filter { !"*`".contains($0) }
        + " \(Readable.count(waiting)) of \(Readable.count(confirmed))"
    }
  }

  private var sample: String {
    "**One run.** Timing differs between runs of the same plan, so the next run may lose what this "
      + "one kept. “Held” means only that this run found no violation."
  }

  private var noControl: String {
    "**No control run.** The same workload was not checked without faults."
  }

  /// What the run has no word on.
  var untried: String {
    let made = run.faultCourses.filter(\.isProved).map(\.step.name)
    let wasPartitioned = run.timeline.brokerEvents.contains { $0.event.kind == .partitioned }
    let tried = Set(made.compactMap { FaultKind(rawValue: $0) }.flatMap(\.form.tries))
    let missing = Trouble.allCases.filter {
      !tried.contains($0) && !(wasPartitioned && $0 == .partitions)
    }.map(\.rawValue)

    let spans = run.faultSpans.filter(\.isProved)
    let isOverlapping = spans.indices.contains { place in
      spans[..<place].contains { $0.overlaps(spans[place].from, spans[place].from) }
    }
    let together = isOverlapping ? [] : ["several faults at once"]
    return "**Faults not tested:** "
      + "\((missing + together).joined(separator: ", "))."
  }
}
