import ArgumentParser
import Requests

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

  var input: AttachInput {
    var input = AttachInput()
    input.attach = attach
    input.attachFile = attachFile
    input.attachCA = attachCA
    input.attachCertificate = attachCertificate
    input.attachKey = attachKey
    input.attachName = attachName
    input.faults = faults
    return input
  }
}
