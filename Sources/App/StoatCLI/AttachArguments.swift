import ArgumentParser
import Environment
import Hosts
import Management
import Planning
import Program
import Systems
import YAMLDocuments

/// The options that lead to an existing cluster.
struct AttachArguments: ParsableArguments {
  @Option(
    help: """
      An existing cluster, as the comma-separated AMQP URIs of its nodes. Without --faults, faults \
      affect only Stoat's own connections. Put URIs with passwords in --attach-file or in the \
      environment variable STOAT_ATTACH. (default: STOAT_ATTACH if set, otherwise start a new \
      cluster)
      """)
  var attach: String?

  @Option(
    help: """
      Read the URIs for --attach from this file, or - for standard input. Blank lines and # \
      comments are allowed. (default: none)
      """,
    completion: .file())
  var attachFile: String?

  @Option(
    help: "CA certificates in PEM format, for amqps://. (default: the system trust store)",
    completion: .file())
  var attachCA: String?

  @Option(
    help: "A client certificate in PEM format, for amqps://. (default: none)", completion: .file())
  var attachCertificate: String?

  @Option(
    help: "The client's private key in PEM format. (default: read from the certificate file)",
    completion: .file())
  var attachKey: String?

  @Option(help: "The name to verify in the brokers' certificates. (default: the host in the URI)")
  var attachName: String?

  @Option(
    help: """
      A YAML file with the commands that kill, pause and partition the nodes of the attached \
      cluster; stoat doctor --init-faults systemd prints one. (default: none)
      """,
    completion: .file())
  var faults: String?

  var tls: TLSSettings {
    TLSSettings(
      authorities: attachCA, certificate: attachCertificate, key: attachKey, serverName: attachName)
  }

  /// Empty if no cluster is attached.
  func addresses() throws -> [AttachedAddress] {
    try AttachedBrokers.find(option: attach, file: attachFile)?.addresses() ?? []
  }

  /// Nil without `--faults`.
  func access(to addresses: [AttachedAddress], login: HostArguments) async throws -> ClusterAccess?
  {
    guard let faults else { return nil }
    guard !addresses.isEmpty else {
      throw CommandFailure.usage("--faults needs an attached cluster: add --attach-file")
    }
    do {
      let file = try FaultsFile(yaml: Paths.text(of: faults), file: TextInput.name(of: faults))
      return try await ClusterAccess(
        file, addresses: addresses, tls: tls, ssh: login.login().options)
    } catch let error as DocumentError {
      throw CommandFailure(
        ExitStatus.corrupt,
        error.description.contains(byte: "@")
          ? Passwords.hidden(in: error.description) : error.description)
    }
  }
}
