import ArgumentParser
import Broker
import BrokerServer
import Clients
import Environment
import Installation
import Management
import Planning
import Program
import Systems

/// The options that choose and configure the system under test.
struct SystemArguments: ParsableArguments {
  /// The systems that can be started.
  static let systems = ["rabbitmq", "embedded", "simulated"]

  @Option(
    help: """
      The system under test: rabbitmq, embedded (Stoat's own broker), or simulated (that broker in \
      virtual time).
      """,
    completion: .list(Self.systems))
  var system = "rabbitmq"

  @Option(help: "Plant a bug in the embedded broker; may be repeated. (default: none)")
  var plantBug: [String] = []

  @OptionGroup var attached: AttachArguments

  @Option(
    help: ArgumentHelp(
      "Allow --faults on the cluster that has this name. (default: none)", valueName: "name"))
  var disrupt: String?

  @Flag(help: "Allow --faults although the cluster has other clients or messages.")
  var allowInUse = false

  @Option(
    help: "The client library: stoat, or rabbitmq-c as an independent implementation.",
    completion: .list(ClientKind.allCases.map(\.rawValue)))
  var client = ClientKind.stoat.rawValue

  @Option(
    help: "A generic-unix RabbitMQ directory or a conda prefix. (default: the Debian package)",
    completion: .directory)
  var rabbitmqHome: String?

  @Option(
    help: """
      A RabbitMQ version from stoat rabbitmq install; stoat rabbitmq list shows them. (default: \
      the Debian package)
      """,
    completion: .custom { _, _, _ in UnpackedRabbitMQ.versions })
  var rabbitmq: String?

  @Option(
    help: """
      The RabbitMQ that the upgrade fault switches to: an installed version, or a directory as for \
      --rabbitmq-home. (default: none)
      """,
    completion: .custom { _, _, _ in UnpackedRabbitMQ.versions })
  var upgradeTo: String?

  @Flag(help: "Use the Khepri metadata store on RabbitMQ 4.0 to 4.2; 4.3 uses it by default.")
  var khepri = false

  @Option(help: "The second octet of the run's 127.x.y.z addresses. (default: any free one)")
  var netOctet: Int?

  @Flag(help: "Keep the nodes' data directories after the run.")
  var keepData = false

  @Flag(help: "Keep the run's files on remote hosts; environment.json lists their paths.")
  var keepRemote = false

  @Option(
    help: """
      How to create network partitions: relay (TCP proxies) or nft (nftables drops packets). nft \
      needs one host per node, with root or passwordless sudo.
      """)
  var cuts = "relay"

  @OptionGroup var hosts: HostArguments

  /// The system that these options and the environment describe.
  /// With `--faults`, it reads the cluster's settings.
  func spec(isDryRun: Bool = false) async throws -> SystemSpec {
    let addresses = try attached.addresses()
    var spec = SystemSpec(.attached)
    if addresses.isEmpty {
      spec.broker = try known("system", system.lowercased(), among: Self.systems) {
        Self.systems.contains($0) ? SystemSpec.Broker(rawValue: $0) : nil
      }
      spec.cuts = try known("partition method", cuts.lowercased())
    }
    spec.client = try known("client", client.lowercased())
    spec.hosts = try hosts.spec(hasFaultsFile: attached.faults != nil)
    spec.netOctet = netOctet
    spec.keepsData = keepData
    spec.keepsRemoteFiles = keepRemote
    spec.version = rabbitmq
    spec.home = rabbitmqHome
    spec.upgradeTo = upgradeTo.map { Self.upgradeTarget($0) }
    spec.usesKhepri = khepri
    spec.plantedBugs = plantBug.map { bug in
      PlantedBugs.allNames.first { $0.lowercased() == bug.lowercased() } ?? bug
    }
    spec.addresses = addresses
    spec.tls = attached.tls
    guard let access = try await attached.access(to: addresses, login: hosts) else {
      if disrupt == nil, !allowInUse { return spec }
      throw CommandFailure.usage("--disrupt and --allow-in-use need --faults")
    }
    let survey = try await ClusterSurvey(of: access)
    let consent = ManagedSystem.Consent(clusterName: disrupt, allowsInUse: allowInUse)
    if let refusal = consent.refusal(of: survey), !isDryRun || disrupt != nil {
      throw CommandFailure.usage(refusal)
    }
    RunConsole.warn(access.file.warnings + survey.warnings)
    spec.disruption = Disruption(
      file: access.file, login: try hosts.login(), consent: consent, survey: survey)
    spec.usesKhepri = survey.usesKhepri
    return spec
  }

  /// A version as it is, or a directory as an absolute path. An installed version takes precedence
  /// over a directory of the same name.
  private static func upgradeTarget(_ text: String) -> String {
    let isDirectory =
      text.contains(byte: "/") || (Paths.isDirectory(text) && !UnpackedRabbitMQ.has(text))
    return isDirectory ? Paths.absolute(text) : text
  }

  /// What has to be in the environment so that a command does the same again, passwords left out.
  func reproductionPrefix(for spec: SystemSpec) -> String {
    guard spec.broker == .attached, attached.attach == nil, attached.attachFile == nil else {
      return ""
    }
    let uris = spec.addresses.map { $0.uri(login: "USER:PASSWORD@") }
    return "\(AttachedBrokers.variable)=\(uris.joined(separator: ",")) "
  }
}
