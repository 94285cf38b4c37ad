import ArgumentParser
import Planning
import Program
import Environment
import Hosts
import RemoteHosts
import SSH
import YAMLDocuments

/// The options that name other hosts, for whatever is started, looked at or healed there.
struct HostArguments: ParsableArguments {
  @Option(
    help: """
      A YAML file that lists remote hosts for the nodes; stoat doctor --init-hosts prints a \
      template. (default: all nodes run on this machine)
      """,
    completion: .file())
  var hosts: String?

  @Option(
    help: "Remote hosts as comma-separated user@name:port, instead of --hosts. (default: none)")
  var host: String?

  @Option(
    help: """
      A private SSH key for the hosts; may be repeated. (default: the SSH agent and the keys of \
      your SSH configuration)
      """,
    completion: .file())
  var identity: [String] = []

  @Option(
    help: "The SSH configuration file. (default: ~/.ssh/config and /etc/ssh/ssh_config)",
    completion: .file())
  var sshConfig: String?

  @Flag(help: "Trust and save unknown host keys. A changed key is still rejected.")
  var acceptNewHostKeys = false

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
  func spec(hasFaultsFile: Bool = false) throws -> HostsSpec? {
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
