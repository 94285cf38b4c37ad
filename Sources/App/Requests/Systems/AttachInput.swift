import Environment
import Hosts
package import Management
import Planning
import Program
package import Systems
import YAMLDocuments

/// The options that lead to an existing cluster.
package struct AttachInput: Sendable {
  package var attach: String?
  package var attachFile: String?
  package var attachCA: String?
  package var attachCertificate: String?
  package var attachKey: String?
  package var attachName: String?
  package var faults: String?

  package init() {}

  var tls: TLSSettings {
    TLSSettings(
      authorities: attachCA, certificate: attachCertificate, key: attachKey, serverName: attachName)
  }

  /// Empty if no cluster is attached.
  package func addresses(notices: Notices) throws -> [AttachedAddress] {
    try AttachedBrokers.find(option: attach, file: attachFile, notices: notices)?.addresses(
      notices: notices) ?? []
  }

  /// Nil without `--faults`.
  package func access(to addresses: [AttachedAddress], login: HostInput) async throws
    -> ClusterAccess?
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
