import ArgumentParser
import Environment
import Execution
import Features
import Hosts
import Installation
import Management
import Operations
import Planning
import Program
import RemoteHosts
import Requests
import Systems

/// `stoat doctor`: what this machine and others support, and how to get the rest.
struct Doctor: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "doctor",
    abstract: "Check that this machine or remote hosts can run tests.",
    discussion: """
      Lists the RabbitMQ installations and other prerequisites, and explains how to get what is \
      missing.

      Exit codes: 0 ready, 69 something is missing.

      Example:
        stoat doctor
        stoat doctor --hosts hosts.yaml
      """)

  @Option(
    help: "A generic-unix RabbitMQ directory or a conda prefix. (default: the Debian package)",
    completion: .directory)
  var rabbitmqHome: String?

  @Option(help: "With hosts: the system that will run, rabbitmq or embedded.")
  var system = "rabbitmq"

  @Option(help: "With hosts: the RabbitMQ version that will run. (default: their package)")
  var rabbitmq: String?

  @Option(help: "With hosts: the RabbitMQ that the upgrade fault switches to. (default: none)")
  var upgradeTo: String?

  @Option(help: "With hosts: the octet that selects the run's ports. (default: any)")
  var netOctet: Int?

  @Option(help: "With hosts: how runs create network partitions, relay or nft.")
  var cuts = "relay"

  @OptionGroup(title: "Hosts") var hosts: HostArguments

  @Flag(help: "Print a template for the --hosts file.")
  var initHosts = false

  @Flag(help: "Print the JSON Schema of the --hosts file.")
  var hostsSchema = false

  @Option(
    help: ArgumentHelp(
      "Print a template for the --faults file: systemd. (default: none)", valueName: "manager"),
    completion: .list(["systemd"]))
  var initFaults: String?

  func run() async throws {
    if let initFaults {
      return Terminal.say(
        try known("service manager", initFaults.lowercased(), among: ["systemd"]) {
          $0 == "systemd" ? FaultsFile.systemdTemplate : nil
        })
    }
    if hostsSchema { return Terminal.say(String(InventorySchema.text.dropLast())) }
    if initHosts { return Terminal.say(HostInventory.example) }
    if hosts.hosts ?? hosts.host != nil {
      let spec = try await input.spec(notices: Terminal.notices)
      let missing = try await HostsReview(system: spec).run()
      for text in missing { Terminal.say("missing  \(Terminal.printable(text))") }
      if !missing.isEmpty { throw ExitCode(ExitStatus.unavailable) }
      return
    }
    guard try hosts.input.spec() == nil, system == "rabbitmq", rabbitmq ?? upgradeTo == nil,
      netOctet == nil, cuts == "relay"
    else {
      throw CommandFailure.usage(
        "the options of a run need --hosts; on this machine, use stoat compare --dry-run")
    }
    var findings = await [attempt(machine), attempt { try await rabbitMQ(home: rabbitmqHome) }]
    for version in UnpackedRabbitMQ.versions {
      let home = try? UnpackedRabbitMQ.home(version)
      let name = "--rabbitmq \(version)"
      findings.append(await attempt { try await rabbitMQ(home: home, name: name) })
    }
    findings += await [attempt(nodeProgram), attempt(loopback), attempt(openFiles)]
    for finding in findings {
      Terminal.say("\(finding.isGood ? "ok      " : "missing ") \(finding.text)")
      for warning in finding.warnings { Terminal.say("warning  \(warning)") }
    }
    Terminal.say(await fuse())
    do throws(SystemFailure) {
      _ = try await FakeClock.library(on: HostsAtHand.controller)
      Terminal.say("ok       libfaketime is installed: clock faults can be tested")
    } catch {
      Terminal.say("warning  \(error)")
    }
    if !findings.allSatisfy(\.isGood) { throw ExitCode(ExitStatus.unavailable) }
  }

  private var input: SystemInput {
    var input = SystemInput()
    (input.system, input.rabbitmq, input.rabbitmqHome) = (system, rabbitmq, rabbitmqHome)
    (input.upgradeTo, input.netOctet, input.cuts) = (upgradeTo, netOctet, cuts)
    input.hosts = hosts.input
    return input
  }

  private struct Finding {
    var isGood = true
    var text: String
    /// Doubts that do not prevent runs.
    var warnings: [String] = []
  }

  /// An error says what is missing.
  private func attempt(_ check: () async throws -> Finding) async -> Finding {
    do {
      return try await check()
    } catch {
      return Finding(isGood: false, text: CommandFailure(error).message)
    }
  }

  private func machine() throws -> Finding {
    let facts = try HostsAtHand.controller.facts()
    return Finding(text: "this machine: \(facts.kernel), \(facts.processors) processors")
  }

  private func rabbitMQ(home: String?, name: String? = nil) async throws -> Finding {
    let found = try await RabbitMQInstallation.local(home: home)
    try found.checkErlang()
    let kinds = found.release.queueTypes.map(\.displayName).joined(separator: ", ")
    var finding = Finding(
      text: "RabbitMQ \(found.version) on Erlang \(found.erlangVersion), with \(kinds) queues; "
        + found.release.featureSummary + (name.map { " (\($0))" } ?? ""))
    if case .unsupported(let reason) = found.erlangCompatibility {
      finding.warnings.append("\(reason); nodes may not run on Erlang \(found.erlangVersion)")
    }
    if let warning = found.versionWarning { finding.warnings.append(warning) }
    return finding
  }

  private func nodeProgram() throws -> Finding {
    let path = try Paths.nodeExecutable()
    let hasNode = (try? Paths.staticNodeExecutable()) != nil
    let alone = "no stoat-node next to \(path); only remote hosts need it"
    return Finding(text: hasNode ? "stoat-node at \(path)" : alone)
  }

  /// Only disk faults need FUSE, so its absence does not affect the exit code.
  private func fuse() async -> String {
    do {
      try await HostsAtHand.checkFUSE()
      return "ok       FUSE is usable: power loss and disk faults can be tested"
    } catch {
      return "warning  \(Terminal.printable(CommandFailure(error).message))"
    }
  }

  private func openFiles() throws -> Finding {
    try RunPool.ensureDescriptors(for: [PlanOptions().plan()], called: "the default comparison")
    return Finding(text: "open files: the limit is high enough for the default plan")
  }

  /// Links between nodes use addresses all over 127.0.0.0/8.
  private func loopback() async throws -> Finding {
    try await HostsAtHand.controller.claim("127.213.1.2", port: 0, whenFree: []).release()
    return Finding(text: "addresses in 127.0.0.0/8 can be bound: partitions need no root")
  }
}
