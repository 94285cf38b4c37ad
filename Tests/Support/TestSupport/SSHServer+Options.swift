extension SSHServer {
  /// Writes an inventory and what ssh has to know; returns the options that name them.
  package static func options(for servers: [SSHServer], in scratch: ScratchDirectory) throws
    -> [String]
  {
    var lines = ["hosts:"]
    for (place, server) in servers.enumerated() {
      lines.append("  - name: h\(place + 1)")
      lines.append("    ssh: \(server.address):\(server.port)")
      lines.append("    directory: \(scratch.file("h\(place + 1)"))")
      lines.append("    identities: [\(server.key)]")
    }
    let inventory = try scratch.write("hosts.yaml", lines.joined(separator: "\n"))
    let known = servers.map(\.knownHosts).joined(separator: " ")
    let config = try scratch.write("ssh_config", "Host *\n  UserKnownHostsFile \(known)\n")
    return ["--hosts", inventory, "--ssh-config", config]
  }
}
