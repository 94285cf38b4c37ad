import Environment

/// The program that agents run.
package enum AgentProgram {
  /// The version of `stoat-node`; an agent serves only programs that know the same.
  package static let version = stoatVersion
  /// The variable in a daemon's environment that names the request by which it was started.
  static let requestVariable = "STOAT_REQUEST"
}
