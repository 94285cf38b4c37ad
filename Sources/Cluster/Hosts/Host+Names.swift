package import Environment

extension Host {
  /// The IPv4 address that the host knows for a name; nil if it has none.
  ///
  /// The host's own program `getent` is asked, since one that is linked statically, and copied to
  /// hosts, cannot look up names itself.
  package func address(of name: String) async throws(SystemFailure) -> String? {
    let command = Command("/usr/bin/getent", ["ahostsv4", name])
    let output = try await run(command, timeout: .seconds(10)).output
    return output.split(whereSeparator: \.isWhitespace).first.map { String($0) }
  }
}
