import ArgumentParser
import Campaign
import Environment
import Hosts
import RemoteHosts
import SSH
import YAMLDocuments

/// The options that name other hosts, for whatever is started, looked at or healed there.
struct HostArguments: ParsableArguments {
  @Option(
    help: """
      The hosts over which the nodes are spread, as a YAML file; stoat doctor --init-hosts prints \
      one to begin with. Without hosts all nodes are on this machine.
      """)
  var hosts: String?

  @Option(help: "The same on the command line: user@name:port, with commas between them.")
  var host: String?

  @Option(help: "A private key for these hosts; may be given several times.")
  var identity: [String] = []

  @Option(help: "The SSH configuration file (default: ~/.ssh/config and /etc/ssh/ssh_config).")
  var sshConfig: String?

  @Flag(help: "Trust hosts whose keys are not known yet, and remember them. Never a changed key.")
  var acceptNewHostKeys = false

  /// The hosts; nil if none are named.
  private func inventory() throws -> HostInventory? {
    if hosts != nil, host != nil {
      throw CommandFailure(ExitStatus.usage, "name hosts by --hosts or by --host, not by both")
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
      throw CommandFailure(
        ExitStatus.usage, "\(option) is about other hosts: name them by --hosts or --host")
    }
    do throws(InventoryError) {
      return try HostInventory(destinations: host, identities: [])
    } catch {
      throw CommandFailure(ExitStatus.usage, "--host: \(error)")
    }
  }

  /// The hosts and how to log in to them; nil if none are named.
  func spec() throws -> HostsSpec? {
    guard let named = try inventory() else { return nil }
    do throws(SystemFailure) {
      _ = try SSHConfig(file: sshConfig).readFile()
    } catch {
      throw CommandFailure(ExitStatus.usage, error.description)
    }
    return HostsSpec(
      named, identities: identity, sshConfig: sshConfig, acceptsNewHostKeys: acceptNewHostKeys)
  }
}
