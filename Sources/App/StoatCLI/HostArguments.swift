import ArgumentParser
import Requests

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

  var input: HostInput {
    var input = HostInput()
    input.hosts = hosts
    input.host = host
    input.identity = identity
    input.sshConfig = sshConfig
    input.acceptNewHostKeys = acceptNewHostKeys
    return input
  }
}
