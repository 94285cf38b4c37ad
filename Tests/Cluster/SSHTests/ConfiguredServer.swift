import Environment
import Hosts
import SSH
import TestSupport
import Testing

extension SSHServer {
  /// Logs in to the alias `lab` with nothing but a configuration file; nil on success. `lines`
  /// take precedence over the address and the known hosts of this server.
  func refusal(
    configured lines: [String], by reader: ConfigReader = .openSSH,
    variables: [String: String] = [:], adjust: (inout SSHOptions) -> Void = { _ in }
  ) async throws -> SystemFailure? {
    let defaults = [
      "HostName \(address)", "Port \(port)", "UserKnownHostsFile \(knownHosts)",
      "GlobalKnownHostsFile none",
    ]
    let text = (lines + ["Host lab"] + defaults).joined(separator: "\n") + "\n"
    var options = SSHOptions()
    options.config = reader.config(
      try scratch.write("ssh_config", text), home: home, variables: variables)
    options.agentSocket = nil
    adjust(&options)
    return await failure(of: SSHDestination(host: "lab"), options, timeout: .seconds(60))
  }

  /// The line of a public key in the server's directory, with its line end.
  func publicKey(_ name: String) throws -> String {
    try #require(LocalHost().readText(scratch.file(name + ".pub")))
  }
}

/// Expects a refusal that exits with 69 and mentions all `parts`.
func expectRefusal(
  _ failure: SystemFailure?, mentioning parts: String...,
  sourceLocation: SourceLocation = #_sourceLocation
) {
  let text = failure?.description ?? "the login succeeded"
  #expect(failure?.kind == .unavailable, "\(text)", sourceLocation: sourceLocation)
  for part in parts { #expect(text.contains(part), "\(text)", sourceLocation: sourceLocation) }
}
