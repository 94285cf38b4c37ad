import Capabilities
import Execution
import Locks
import Planning
import Program
import Environment
import Harness
import Hosts
import Judging
import RemoteHosts
import Report
import Scenarios
import Systems

/// `stoat doctor --hosts`: what other hosts have and lack for a run.
struct HostsReview {
  private static let labels = [
    "address", "directory", "machine", "processors", "memory", "free disk", "clock ahead by",
    "RabbitMQ", "Erlang", "root", "nft partitions", "packet faults", "disk faults",
  ]

  private static let noFUSE = "no FUSE"

  let system: SystemSpec

  /// Visits all hosts at the same time, prints a table, and returns what is missing.
  func run() async throws -> [String] {
    if let refusal = try await system.resolved().capabilities.optionRefusals.first {
      throw CommandFailure.usage(refusal.message)
    }
    guard let (hosts, unreached) = try await system.hosts?.reachAvailable(isAlone: false) else {
      return []
    }
    if hosts.hosts.isEmpty { return unreached.lines }
    // If this fails, so does the second check, which reports it.
    let copies = try? await RabbitMQCopies(for: system, on: hosts)
    var missing = unreached.lines + (await showTable(of: hosts, copies: copies))
    var checks: [() async throws -> Void] = [
      { try await hosts.checkDisks() },
      { _ = try await system.resolved(on: hosts, copies: copies).factory() },
      { try await checkPorts(of: hosts) },
    ]
    for copy in copies?.all ?? [] { checks.append { try await review(copy) } }
    for check in checks {
      do {
        try await check()
      } catch {
        missing += CommandFailure(error).message.textLines
      }
    }
    await hosts.close()
    return missing
  }

  private func review(_ copy: RabbitMQCopy) async throws {
    try await copy.check()
    var lacking: [String] = []
    for host in copy.hosts.hosts where await !copy.isPresent(on: host) {
      lacking.append(host.host.name)
    }
    let text =
      lacking.isEmpty
      ? "the hosts have a copy of RabbitMQ \(copy.version), which each run verifies"
      : "the first run copies RabbitMQ \(copy.version) and its Erlang from this machine to "
        + lacking.joined(separator: ", ")
    Terminal.say("ok       \(Terminal.printable(text))")
  }

  /// Tries both ends of the range from which a run takes its ports.
  private func checkPorts(of hosts: ReachedHosts) async throws {
    let layouts = [NodeLayout.octets.lowerBound, NodeLayout.octets.upperBound].map {
      NodeLayout(octet: system.netOctet ?? $0, nodeCount: 1, directory: "")
    }
    let (first, last) = (layouts[0].portRange.lowerBound, layouts[1].portRange.upperBound)
    for port in [layouts[0].probePort, last] {
      let closed = try await hosts.closedPaths(port: port)
      if closed.isEmpty { continue }
      throw CommandFailure(
        ExitStatus.unavailable,
        "cannot connect on port \(port) from \(closed.joined(separator: ", ")): open ports "
          + "\(first) to \(last) between these hosts, or set another address")
    }
  }

  /// Returns what it finds missing.
  private func showTable(of hosts: ReachedHosts, copies: RabbitMQCopies?) async -> [String] {
    let columns = Lock<[String: [String]]>([:])
    let warnings = Lock(HostProblems())
    let problems = await hosts.problems { (host) async throws(SystemFailure) in
      let review = try await HostReview(of: host)
      let cells = await column(of: host, review, copies: copies) { doubt in
        warnings.withLock { $0.add(doubt, of: host.host.name) }
      }
      columns.withLock { $0[host.host.name] = cells }
      if system.cuts == .nft, !review.isRootAllowed || !review.hasFilter {
        throw SystemFailure(.unavailable, "--cuts nft needs nft, and root or passwordless sudo")
      }
    }
    let cells = columns.withLock { $0 }
    let names = hosts.hosts.map(\.host.name).filter { cells[$0] != nil }
    let rows = Self.labels.indices.map { row in
      [Self.labels[row]] + names.compactMap { cells[$0]?[row] }
    }
    let table = DataTable("", [""] + names.map { .figure($0) }, texts: rows)
    Terminal.say(table.lines(Terminal.style).joined(separator: "\n"))
    for line in warnings.withLock({ $0.lines }) {
      Terminal.say("warning  \(Terminal.printable(line))")
    }
    if cells.values.contains(where: { $0.last == Self.noFUSE }) {
      Terminal.say("warning  \(Self.omissionsWithoutFUSE)")
    }
    return problems.lines
  }

  private static var omissionsWithoutFUSE: String {
    let names = ScenarioLibrary.all.filter { scenario in
      scenario.steps.contains(where: \.fault.kind.needsFaultFileSystem)
    }.map(\.name)
    let (suite, others) = (
      names.filter(ScenarioLibrary.suite.contains),
      names.filter { !ScenarioLibrary.suite.contains($0) }
    )
    return "unless every host has FUSE, the \(ScenarioLibrary.suiteName) suite leaves out "
      + "\(Readable.list(suite)), and these scenarios cannot run: \(others.joined(separator: ", "))"
  }

  private func column(
    of host: ReachedHost, _ review: HostReview, copies: RabbitMQCopies?,
    warn: (SystemFailure) -> Void
  ) async -> [String] {
    let alone = ReachedHosts([host])
    let found = try? await system.resolved(on: alone, copies: copies).installation
    if case .unsupported(let reason)? = found?.erlangCompatibility {
      warn(SystemFailure(.unavailable, reason))
    }
    var diskFaults = "yes"
    do throws(SystemFailure) {
      try await DiskMounts.checkUsable(
        on: host.host, program: host.nodeExecutable, directory: host.directory)
    } catch {
      // Only disk faults need it.
      warn(error)
      diskFaults = Self.noFUSE
    }
    let absent = system.traits.isRabbitMQ ? "none" : "not needed"
    let mayFilter = review.isRootAllowed && review.hasFilter
    return cells(host, review) + [
      found?.version ?? absent, found?.erlangVersion ?? absent, review.isRootAllowed ? "yes" : "no",
      mayFilter ? "yes" : "no",
      review.canShapePackets ? "yes" : mayFilter ? "only loss" : "no netem", diskFaults,
    ]
  }

  private func cells(_ host: ReachedHost, _ review: HostReview) -> [String] {
    let clock = review.clock.map { clock in
      "\(Readable.duration(clock.offset)) ± \(Readable.duration(clock.error))"
    }
    return [
      host.address, host.directory, review.facts.kernel, "\(review.facts.processors)",
      review.facts.memoryBytes.map { "\($0 >> 20) MB" } ?? "?",
      review.freeBytes.map { "\($0 >> 20) MB" } ?? "?", clock ?? "?",
    ]
  }
}
