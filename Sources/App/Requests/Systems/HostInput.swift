import Environment
import Hosts
package import Planning
import Program
import RemoteHosts
import SSH
import YAMLDocuments

/// The options that name remote hosts, and how to log in to them.
package struct HostInput: Sendable {
  package var hosts: String?
  package var host: String?
  package var identity: [String] = []
  package var sshConfig: String?
  package var acceptNewHostKeys = false

  package init() {}

  /// The hosts; nil if none are named.
  private func inventory() throws -> HostInventory? {
    if hosts != nil, host != nil {
      throw CommandFailure.usage("use either --hosts or --host, not both")
    }
    if let hosts {
      let text = try Paths.text(of: hosts)
      do throws(DocumentError) {
        return try HostInventory(yaml: text, file: TextInput.name(of: hosts))
      } catch {
        throw CommandFailure(ExitStatus.corrupt, error.description)
      }
    }
    guard let host else {
      let isGiven = [
        ("--identity", !identity.isEmpty), ("--ssh-config", sshConfig != nil),
        ("--accept-new-host-keys", acceptNewHostKeys),
      ]
      guard let option = isGiven.first(where: \.1)?.0 else { return nil }
      throw CommandFailure.usage("\(option) applies only to remote hosts: add --hosts or --host")
    }
    do throws(InventoryError) {
      return try HostInventory(destinations: host, identities: [])
    } catch {
      throw CommandFailure.usage("--host: \(error)")
    }
  }

  /// The hosts and how to log in to them; nil if none are named. A faults file uses the login
  /// options too.
  package func spec(hasFaultsFile: Bool = false) throws -> HostsSpec? {
    if hasFaultsFile, hosts == nil, host == nil { return nil }
    return try inventory().map(login)
  }

  func login(to named: HostInventory = HostInventory(hosts: [])) throws -> HostsSpec {
    do throws(SystemFailure) {
      _ = try SSHConfig(file: sshConfig).readFile()
    } catch {
      throw CommandFailure.usage(error.description)
    }
    return HostsSpec(
      named, identities: identity, sshConfig: sshConfig, acceptsNewHostKeys: acceptNewHostKeys)
  }
}
