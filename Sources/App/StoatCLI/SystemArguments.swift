import ArgumentParser
import Campaign
import CanonicalJSON
import Clients
import Environment
import Glibc
import Harness
import Operations
import RemoteHosts
import Systems
import Workloads

/// The options that choose and configure the system under test.
struct SystemArguments: ParsableArguments {
  @Option(
    help: "The system under test: rabbitmq, or embedded, a small broker of our own.",
    completion: .list(Self.systems))
  var system = "rabbitmq"

  @Option(help: "A mistake that the embedded broker makes on purpose; may be repeated.")
  var plantBug: [String] = []

  @Option(
    help: """
      A cluster that already runs, instead of one of our own: the AMQP URIs of its nodes, with \
      commas between them. Only clients and their links are touched. Passwords belong into \
      --attach-file, or into the environment variable STOAT_ATTACH.
      """)
  var attach: String?

  @Option(help: "A file that says what --attach would, and that nobody else can read.")
  var attachFile: String?

  @Option(
    help: """
      For amqps:// addresses: a PEM file with the certificates of those who vouch for the brokers; \
      without it, whom this machine trusts.
      """, completion: .file())
  var attachCA: String?

  @Option(
    help: "For amqps:// addresses: a PEM file with our own certificate, if they ask for one.",
    completion: .file())
  var attachCertificate: String?

  @Option(help: "The private key of that, if it is in another PEM file.", completion: .file())
  var attachKey: String?

  @Option(help: "The name in the brokers' certificates, if it is not that of the address.")
  var attachName: String?

  @Option(
    help: "The client library: stoat, or rabbitmq-c, which shares no code with it.",
    completion: .list(ClientKind.allCases.map(\.rawValue)))
  var client = ClientKind.stoat.rawValue

  @Option(help: "A RabbitMQ of the generic-unix kind, instead of Debian's package.")
  var rabbitmqHome: String?

  @Option(
    help: "A RabbitMQ that scripts/rabbitmq has unpacked, by its version; see stoat doctor.",
    completion: .custom { _, _, _ in UnpackedRabbitMQ.versions })
  var rabbitmq: String?

  @Option(
    help: "The RabbitMQ that the fault upgrade goes on with, by its version.",
    completion: .custom { _, _, _ in UnpackedRabbitMQ.versions })
  var upgradeTo: String?

  @Flag(help: "Let RabbitMQ 4.0 to 4.2 keep its metadata in Khepri, as 4.3 does by itself.")
  var khepri = false

  @Option(help: "The second octet of the run's addresses 127.x.y.z, instead of a free one.")
  var netOctet: Int?

  @Flag(help: "Keep the nodes' data directories after the run.")
  var keepData = false

  @Flag(help: "Leave on other hosts what the run has put there; environment.json says where.")
  var keepRemote = false

  @Option(
    help: """
      What cuts the links between nodes: relay, or nft, which drops packets. That needs a host for \
      each node, and root or sudo without a password there.
      """)
  var cuts = "relay"

  @OptionGroup var hosts: HostArguments

  /// The chosen client library.
  func clientKind() throws -> ClientKind {
    try known("client", client, among: ClientKind.allCases.map(\.rawValue)) {
      ClientKind(rawValue: $0)
    }
  }

  /// The addresses to attach to; empty for a cluster of our own.
  func addresses() throws -> [AttachedAddress] {
    try AttachedBrokers.find(option: attach, file: attachFile)?.addresses() ?? []
  }

  /// What has to be in the environment so that a command does the same again, passwords left out.
  func reproductionPrefix() throws -> String {
    guard let brokers = try AttachedBrokers.find(option: attach, file: attachFile),
      brokers.isEnvironment
    else { return "" }
    let places = try brokers.addresses().map {
      "amqp\($0.isEncrypted ? "s" : "")://USER:PASSWORD@\($0.host):\($0.port)"
    }
    return "\(AttachedBrokers.variable)=\(places.joined(separator: ",")) "
  }

  /// Throws if the plan has a fault that cannot be done on these hosts, before anything is started.
  func check(_ plan: TestPlan, on hosts: ReachedHosts?) async throws {
    try checkAttached(plan)
    if try clientKind() != .stoat,
      plan.clients?.contains(where: { $0.connectionOwner != nil }) == true
    {
      throw CommandFailure(
        ExitStatus.usage,
        "only --client stoat has several channels a connection: take it, or "
          + "--set channels-per-connection=1")
    }
    if upgradeTo == nil,
      let step = plan.schedule.steps.first(where: { $0.fault.kind == .upgrade })
    {
      throw CommandFailure(
        ExitStatus.usage,
        "step \(step.id) upgrades nodes: --upgrade-to says to which version; stoat doctor lists "
          + "what is there")
    }
    if cuts == "nft",
      let step = plan.schedule.steps.first(where: { $0.fault.kind == .oneWayStream })
    {
      throw CommandFailure(
        ExitStatus.usage,
        "step \(step.id) is one-way-stream, which no loss of packets can do: leave out --cuts nft")
    }
    guard plan.schedule.disordersPackets else { return }
    guard let hosts else {
      throw CommandFailure(
        ExitStatus.unavailable,
        "the schedule loses, doubles or reorders packets, which needs the kernels of hosts that "
          + "have netem: name a host for each node by --hosts or --host")
    }
    for host in hosts.hosts { try await PacketDisorder.check(host.host) }
  }

  /// Throws if a cluster that is not ours cannot have what the plan asks for.
  private func checkAttached(_ plan: TestPlan) throws {
    let addresses = try addresses()
    if addresses.isEmpty { return }
    guard plan.cluster.nodes == addresses.count else {
      throw CommandFailure(
        ExitStatus.usage,
        "the plan has \(plan.cluster.nodes) nodes, and there are \(addresses.count) addresses of "
          + "brokers: name one for each node")
    }
    guard !plan.queues.contains(where: { $0.kind == .mirrored }) else {
      throw CommandFailure(
        ExitStatus.usage,
        "whether a queue is mirrored decides a policy of the cluster, which nobody can see or set "
          + "from here: use --kinds plain,quorum (plain are those that your policies may mirror)")
    }
  }

  /// How to make the system, on this machine unless hosts are given; throws at once if it is not
  /// there.
  func factory(
    on hosts: ReachedHosts?, for plan: TestPlan? = nil
  ) async throws -> @Sendable (SystemRequest) async throws -> any Harness.System {
    let addresses = try addresses()
    if !addresses.isEmpty {
      guard hosts == nil else {
        throw CommandFailure(
          ExitStatus.usage,
          "a cluster that already runs has its hosts: leave out --hosts and --host")
      }
      return try attached(to: addresses)
    }
    let system = try known("system", system, among: Self.systems) {
      Self.systems.contains($0) ? $0 : nil
    }
    if let netOctet, !(1...254).contains(netOctet) {
      throw CommandFailure(ExitStatus.usage, "--net-octet takes 1 to 254, not \(netOctet)")
    }
    var options = ClusterOptions(
      nodeExecutable: try Self.nodeExecutable(), netOctet: netOctet, keepData: keepData)
    options.cutsPackets = try cutsPackets(on: hosts)
    options.disordersPackets = plan?.schedule.disordersPackets ?? false
    options.keepsDistantFiles = keepRemote
    options.usesKhepri = khepri
    if khepri, system != "rabbitmq" {
      throw CommandFailure(ExitStatus.usage, "--khepri is for RabbitMQ: leave out --system")
    }
    if system == "embedded" { return try embedded(options, on: hosts, for: plan) }
    guard plantBug.isEmpty else {
      throw CommandFailure(
        ExitStatus.usage, "--plant-bug is for the embedded broker: add --system embedded")
    }
    let chosen = options
    let installation = hosts == nil ? try await Self.installation(home: try await home()) : nil
    let next =
      if hosts == nil, let upgradeTo {
        try await Self.installation(home: try await Self.home(of: upgradeTo))
      } else { RabbitMQInstallation?.none }
    let places = if let hosts { try await found(on: hosts) } else { [RabbitMQHost]() }
    if let plan, let found = installation ?? places.first?.installation {
      try Self.checkKinds(plan.queues.map(\.kind), on: found)
      if let next = next ?? places.first?.next {
        if let refusal = next.refusal(ofDataFrom: found) {
          throw CommandFailure(ExitStatus.usage, "--upgrade-to: \(refusal)")
        }
        try Self.checkKinds(plan.queues.map(\.kind), on: next)
      }
    }
    return { request in
      var options = chosen
      options.relayLifetime = request.relayLifetime
      guard let installation else {
        return try await RabbitMQSystem(
          on: places, from: HostsAtHand.controller, plan: request.cluster,
          directory: request.directory, journal: request.journal, token: request.token,
          options: options)
      }
      return try await RabbitMQSystem(
        installation: installation, on: HostsAtHand.controller, plan: request.cluster,
        directory: request.directory, journal: request.journal, token: request.token,
        options: options, next: next)
    }
  }

  /// Whether nftables cuts links.
  private func cutsPackets(on hosts: ReachedHosts?) throws -> Bool {
    let choice = try known("way to cut links", cuts, among: ["relay", "nft"]) {
      ["relay", "nft"].contains($0) ? $0 : nil
    }
    if choice == "nft", hosts == nil {
      throw CommandFailure(
        ExitStatus.usage, "--cuts nft needs a host for each node: name them by --hosts or --host")
    }
    return choice == "nft"
  }

  /// Throws if the plan has queues that this RabbitMQ has not.
  private static func checkKinds(
    _ kinds: [QueueKind], on installation: RabbitMQInstallation
  ) throws {
    guard let missing = kinds.first(where: { !installation.kinds.contains($0) }) else { return }
    let end = RabbitMQFeatures.endOfMirrors
    throw CommandFailure(
      ExitStatus.usage,
      "RabbitMQ \(installation.version) has no \(missing.rawValue) queues, which \(end) has "
        + "removed: use --kinds \(installation.kinds.map(\.rawValue).joined(separator: ",")), or a "
        + "version before \(end)")
  }

  /// The RabbitMQ of each host, looked for on all of them at the same time.
  private func found(on hosts: ReachedHosts) async throws -> [RabbitMQHost] {
    let usual = try await home()
    let upgraded: String?? = if let upgradeTo { try await Self.home(of: upgradeTo) } else { nil }
    return try await withThrowingTaskGroup(of: (Int, RabbitMQHost).self) { group in
      for (place, host) in hosts.hosts.enumerated() {
        group.addTask {
          let home = host.reach.entry.rabbitmqHome ?? usual
          let node = NodeHost(
            host: host.host, address: host.address, directory: host.directory,
            nodeExecutable: host.nodeExecutable)
          var found = RabbitMQHost(
            node, try await RabbitMQInstallation.find(home: home, on: host.host))
          if let upgraded {
            found.next = try await RabbitMQInstallation.find(home: upgraded, on: host.host)
          }
          return (place, found)
        }
      }
      var found: [(Int, RabbitMQHost)] = []
      for try await host in group { found.append(host) }
      return found.sorted { $0.0 < $1.0 }.map(\.1)
    }
  }

  private func attached(
    to addresses: [AttachedAddress]
  ) throws -> @Sendable (SystemRequest) async throws -> any Harness.System {
    var chosen = AttachedSystem.Options(
      nodeExecutable: try Self.nodeExecutable(), netOctet: netOctet)
    chosen.tls = try tls(for: addresses)
    let options = chosen
    return { request in
      var options = options
      options.relayLifetime = request.relayLifetime
      return try await AttachedSystem(
        addresses, from: HostsAtHand.controller, directory: request.directory,
        journal: request.journal, token: request.token, options: options)
    }
  }

  /// Whom to trust, and who we are.
  private func tls(for addresses: [AttachedAddress]) throws -> TLSSettings {
    let given = [
      ("--attach-ca", attachCA), ("--attach-certificate", attachCertificate),
      ("--attach-key", attachKey), ("--attach-name", attachName),
    ].first { $0.1 != nil }
    if let given, !addresses.contains(where: \.isEncrypted) {
      throw CommandFailure(
        ExitStatus.usage, "\(given.0) is for amqps:// addresses, and there is none")
    }
    return TLSSettings(
      authorities: attachCA, certificate: attachCertificate, key: attachKey, serverName: attachName)
  }

  /// The directory of the chosen RabbitMQ; nil for that of the machine.
  private func home() async throws -> String? {
    guard let rabbitmq else { return rabbitmqHome }
    guard rabbitmqHome == nil else {
      throw CommandFailure(
        ExitStatus.usage, "choose a RabbitMQ by --rabbitmq or by --rabbitmq-home, not by both")
    }
    return try await Self.home(of: rabbitmq)
  }

  /// The directory of a version that scripts/rabbitmq has unpacked; nil for the machine's own, if
  /// that is the version.
  private static func home(of version: String) async throws -> String? {
    if !UnpackedRabbitMQ.versions.contains(version),
      (try? await installation(home: nil))?.version == version
    {
      return nil
    }
    return try UnpackedRabbitMQ.home(version)
  }

  /// The kinds of queue that the chosen system has, as far as this machine can tell: all of them if
  /// it is RabbitMQ and the machine has none itself.
  func availableKinds() async throws -> [QueueKind] {
    if system == "embedded" { return EmbeddedSystem.kinds }
    guard let home = try await home() else { return try await Self.availableKinds(version: nil) }
    return try await Self.installation(home: home).kinds
  }

  /// The same for a version of scripts/rabbitmq, or for the machine's own without one.
  static func availableKinds(version: String?) async throws -> [QueueKind] {
    if let version {
      return try await installation(home: try await home(of: version)).kinds
    }
    return (try? await installation(home: nil))?.kinds ?? QueueKind.allCases
  }

  /// The RabbitMQ in a directory, or that of the machine; throws if it is not there.
  static func installation(home: String?) async throws -> RabbitMQInstallation {
    if home?.isEmpty == true {
      throw CommandFailure(
        ExitStatus.usage, "--rabbitmq-home is empty: name a directory, or leave it out")
    }
    // What is started has another working directory.
    return try await RabbitMQInstallation.find(
      home: home.map(Paths.absolute), on: HostsAtHand.controller)
  }

  /// The path of stoat-node, which lies beside this program.
  static func nodeExecutable() throws -> String {
    var buffer = [CChar](repeating: 0, count: Int(PATH_MAX))
    let length = readlink("/proc/self/exe", &buffer, buffer.count - 1)
    let own = String(
      decoding: buffer.prefix(max(0, length)).map { UInt8(bitPattern: $0) }, as: UTF8.self)
    let directory = own.lastIndex(of: "/").map { String(own[..<$0]) } ?? "."
    let path = directory + "/stoat-node"
    guard access(path, X_OK) == 0 else {
      throw CommandFailure(
        ExitStatus.unavailable,
        "the program stoat-node is missing: it has to lie beside stoat, at \(path); make build "
          + "makes both")
    }
    return path
  }
}
