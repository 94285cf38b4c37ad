import Planning
import Program
import Environment
import Harness
import Hosts
import Judging
import RemoteHosts
import Report
import Systems

/// `stoat doctor --hosts`: what other hosts have and lack for a run.
struct HostsReview {
  /// The host, and what came of reaching it.
  private typealias Visit = (entry: HostEntry, result: Result<ReachedHost, SystemFailure>)
  /// What is known of a host.
  private struct Column {
    var name: String
    var cells: [String]
    /// What it lacks for any run.
    var missing: [String]
  }

  private static let labels = [
    "address", "directory", "machine", "processors", "memory", "free disk", "clock ahead by",
    "RabbitMQ", "Erlang", "root", "nft partitions", "packet faults", "disk faults",
  ]

  let spec: HostsSpec

  /// Visits all hosts at the same time, prints a table, and returns what is missing.
  func run() async throws -> [String] {
    let program = try NodeProgramFile(path: Paths.staticNodeExecutable())
    let results = try await ReachedHosts.tried(
      spec.inventory, options: spec.options, program: program)
    let visits: [Visit] = Array(zip(spec.inventory.hosts, results))
    let columns = try await atOnce(visits) { await column($0) }.map { try $0.get() }
    let reached = columns.filter { !$0.cells.isEmpty }
    if !reached.isEmpty {
      let rows = Self.labels.indices.map { row in [Self.labels[row]] + reached.map { $0.cells[row] }
      }
      let table = DataTable("", [""] + reached.map { .figure($0.name) }, texts: rows)
      Terminal.say(table.lines(Terminal.style).joined(separator: "\n"))
    }
    var missing = columns.flatMap(\.missing)
    let hosts = ReachedHosts(results.compactMap { try? $0.get() })
    missing += await together(hosts)
    await hosts.close()
    return missing
  }

  /// What hosts lack for one another.
  private func together(_ hosts: ReachedHosts) async -> [String] {
    if let twin = hosts.twin { return ["\(twin)"] }
    do throws(SystemFailure) {
      return try await hosts.closedWays().map { way in
        "cannot connect from \(way): open ports 12000 to 28319 between these hosts, or set another "
          + "address"
      }
    } catch {
      return ["cannot test connectivity between the hosts: \(error)"]
    }
  }

  private func column(_ visit: Visit) async -> Column {
    var column = Column(name: visit.entry.name, cells: [], missing: [])
    do throws(SystemFailure) {
      let host = try visit.result.get()
      let review = try await HostReview(of: host)
      column.cells = cells(host, review)
      do throws(SystemFailure) {
        let found = try await RabbitMQInstallation.find(
          home: visit.entry.rabbitmqHome, on: host.host)
        column.cells += [found.version, found.erlangVersion]
        switch found.erlangCompatibility {
        case .supported: break
        case .unsupported(let reason): Terminal.say("warning  host \(visit.entry.name): \(reason)")
        case .tooOld(let reason):
          column.missing.append("host \(visit.entry.name): \(reason), not \(found.erlangVersion)")
        }
      } catch {
        column.cells += ["none", "none"]
        column.missing.append("host \(visit.entry.name): \(error)")
      }
      column.cells += [
        review.isRootAllowed ? "yes" : "no",
        review.isRootAllowed && review.hasFilter ? "yes" : "no",
        review.canShapePackets
          ? "yes" : review.isRootAllowed && review.hasFilter ? "only loss" : "no netem",
      ]
      let hasFUSE = await checkFUSE(on: host)
      column.cells.append(hasFUSE ? "yes" : "no FUSE")
    } catch {
      column.cells = []
      column.missing.append("\(error)")
    }
    return column
  }

  /// Only disk faults need FUSE, so its absence is a warning.
  private func checkFUSE(on host: ReachedHost) async -> Bool {
    do throws(SystemFailure) {
      try await DiskMounts.checkUsable(
        on: host.host, program: host.nodeExecutable, directory: host.directory)
      return true
    } catch {
      Terminal.say("warning  \(Terminal.printable(error.description))")
      return false
    }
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
