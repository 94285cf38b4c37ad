import Harness
package import SystemControl

/// What only the run's own processes may know, drawn anew for each run.
///
/// Whoever has the cookie runs code in the nodes, as the user who runs them. So nothing of this is
/// ever an argument, an environment variable, or text of the plan, the history or a report: it is
/// in files that nobody else may read, and in the controller's memory.
package struct RabbitMQSecrets: Hashable, Sendable {
  /// What nodes and harness know each other by.
  package var cookie: String
  /// What clients log in with.
  package var credentials: Credentials

  /// Secrets from the kernel's random numbers, 128 bits each.
  package static func drawn() -> RabbitMQSecrets {
    RabbitMQSecrets(cookie: Credentials.word().uppercased(), credentials: .drawn())
  }

  /// The text without the cookie and the password.
  func redacting(_ text: String) -> String {
    text.replacing(cookie, with: Self.hidden.cookie)
      .replacing(credentials.password, with: Self.hidden.credentials.password)
  }

  /// What stands in their place where a configuration is described.
  static let hidden = RabbitMQSecrets(
    cookie: "COOKIE", credentials: Credentials(user: "USER", password: "PASSWORD"))
}
