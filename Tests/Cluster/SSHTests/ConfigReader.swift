import SSH

/// The two ways in which a configuration is resolved.
enum ConfigReader: CaseIterable, Sendable {
  case openSSH
  case builtIn

  /// Reads only `file`, and takes nothing from the environment of the tests.
  func config(_ file: String, home: String, variables: [String: String] = [:]) -> SSHConfig {
    var environment = variables
    environment["HOME"] = home
    environment["PATH"] = self == .openSSH ? "/usr/bin:/bin" : ""
    return SSHConfig(file: file, home: home, environment: environment)
  }
}
