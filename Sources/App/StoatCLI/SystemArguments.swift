import ArgumentParser
import Broker
import BrokerServer
import Campaign
import Clients
import Systems

/// The options that choose and configure the system under test.
struct SystemArguments: ParsableArguments {
  /// The systems that can be started.
  static let systems = ["rabbitmq", "embedded"]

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

  @Option(
    help: """
      A private file with the URIs for --attach, or - for standard input. It may have blank lines \
      and # comments.
      """)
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

  /// The system that these options and the environment describe.
  func spec() throws -> SystemSpec {
    let addresses = try AttachedBrokers.find(option: attach, file: attachFile)?.addresses() ?? []
    var spec = SystemSpec(.attached)
    if addresses.isEmpty {
      spec.broker = try known("system", system.lowercased(), among: Self.systems) {
        Self.systems.contains($0) ? SystemSpec.Broker(rawValue: $0) : nil
      }
      spec.cuts = try known("way to cut links", cuts.lowercased())
    }
    spec.client = try known("client", client.lowercased())
    spec.hosts = try hosts.spec()
    spec.netOctet = netOctet
    spec.keepsData = keepData
    spec.keepsRemoteFiles = keepRemote
    spec.version = rabbitmq
    spec.home = rabbitmqHome
    spec.upgradeTo = upgradeTo
    spec.usesKhepri = khepri
    spec.plantedBugs = plantBug.map { bug in
      PlantedBugs.allNames.first { $0.lowercased() == bug.lowercased() } ?? bug
    }
    spec.addresses = addresses
    spec.tls = TLSSettings(
      authorities: attachCA, certificate: attachCertificate, key: attachKey, serverName: attachName)
    return spec
  }

  /// What has to be in the environment so that a command does the same again, passwords left out.
  func reproductionPrefix(for spec: SystemSpec) -> String {
    guard spec.broker == .attached, attach == nil, attachFile == nil else { return "" }
    let uris = spec.addresses.map { $0.uri(login: "USER:PASSWORD@") }
    return "\(AttachedBrokers.variable)=\(uris.joined(separator: ",")) "
  }
}
