package import Environment
import Hosts

/// Where the SSH configuration comes from: `ssh -G` if OpenSSH's client is on the PATH, and the
/// built-in reader otherwise.
///
/// The built-in reader handles `Host`, `Include` and `Match`. It does not canonicalize names, and
/// refuses the login if a supported setting depends on a criterion such as `Match exec`.
package struct SSHConfig: Sendable {
  /// The file to read instead of ~/.ssh/config and /etc/ssh/ssh_config, as with `ssh -F`.
  let file: String?
  let user: LocalUser
  /// For `${NAME}`, and for finding and running OpenSSH's programs.
  let environment: [String: String]

  private static let processEnvironment = ["PATH": "/usr/bin:/bin"].merging(LocalHost.environment) {
    $1
  }

  /// By default the home directory is the user's, and the environment is that of this process.
  package init(file: String? = nil, home: String? = nil, environment: [String: String]? = nil) {
    self.file = file == "none" && !TextFile.isRegular("none") ? "/dev/null" : file
    user = LocalUser(name: LocalUser.current.name, home: home ?? LocalUser.current.home)
    self.environment = environment ?? Self.processEnvironment
  }

  /// The text of the chosen file; nil if the default files apply. Throws if it cannot be read.
  package func readFile() throws(SystemFailure) -> String? {
    guard let file else { return nil }
    if TextFile.isRegular(file), let text = TextFile.read(file) { return text }
    do throws(TextInputError) {
      return try TextInput.read(file, limit: TextFile.limit)
    } catch {
      throw SystemFailure(.unavailable, "--ssh-config: \(error)")
    }
  }

  /// The settings for `destination`, whose own user and port take precedence.
  package func settings(
    for destination: SSHDestination, timeout: Duration
  ) async throws(SystemFailure) -> SSHSettings {
    try await settings(for: destination, isDirect: false, limit: StepLimit(timeout))
  }

  /// With `isDirect` the destination's own proxy is ignored, as for the later hops of a ProxyJump.
  func settings(
    for destination: SSHDestination, isDirect: Bool, limit: StepLimit
  ) async throws(SystemFailure) -> SSHSettings {
    if let executable = program(named: "ssh") {
      let client = OpenSSHClient(executable: executable, config: self, limit: limit)
      if let values = try await client.values(for: destination, isDirect: isDirect) {
        return try SSHSettings(values, for: destination, config: self)
      }
    }
    var reading = ConfigReading(destination: destination, config: self, isDirect: isDirect)
    let values = try reading.resolve()
    return try SSHSettings(values, for: destination, config: self)
  }

  /// The path of a program on the PATH.
  func program(named name: String) -> String? {
    let directories = (environment["PATH"] ?? "").fields(separatedBy: ":")
    return directories.map { "\($0)/\(name)" }.first { LocalHost().isExecutable($0) }
  }
}
