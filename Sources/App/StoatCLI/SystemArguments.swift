import ArgumentParser
import Clients
import Installation
import Requests

/// The options that choose and configure the system under test.
struct SystemArguments: ParsableArguments {
  @Option(
    help: """
      The system under test: rabbitmq, embedded (Stoat's own broker), or simulated (that broker in \
      virtual time).
      """,
    completion: .list(SystemInput.systems))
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

  @Flag(help: "Use the Khepri metadata store on RabbitMQ 4.0 and 4.1; it is the default from 4.2.")
  var khepri = false

  @Flag(
    inversion: .prefixedNo,
    help: """
      Record what each replica of a quorum queue applies, and check that they agree; needs \
      RabbitMQ 3.13 or later. (default: in searches, nights and the replication suite)
      """)
  var trace: Bool?

  @Option(
    help: """
      A number N that selects the run's loopback addresses, 127.N.y.z, and on remote hosts its 64 \
      ports, from 12000 + 64 × N up. (default: any free one)
      """)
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

  var input: SystemInput {
    var input = SystemInput()
    input.system = system
    input.plantBug = plantBug
    input.attached = attached.input
    input.disrupt = disrupt
    input.allowInUse = allowInUse
    input.client = client
    input.rabbitmqHome = rabbitmqHome
    input.rabbitmq = rabbitmq
    input.upgradeTo = upgradeTo
    input.khepri = khepri
    input.trace = trace
    input.netOctet = netOctet
    input.keepData = keepData
    input.keepRemote = keepRemote
    input.cuts = cuts
    input.hosts = hosts.input
    return input
  }
}
