import Environment

/// Why the relay or its control connection could not do what was asked.
package struct RelayError: Error, Hashable, Sendable, CustomStringConvertible {
  /// What went wrong, for a caller that decides by it.
  package enum Kind: String, Hashable, Sendable {
    /// The command or argument makes no sense, or names a link or node that does not exist.
    case badRequest = "bad-request"
    /// Another socket already listens at an address of the topology.
    case addressInUse = "address-in-use"
    /// A living relay already answers on the control socket.
    case alreadyRunning = "already-running"
    /// Nothing answers on the control socket.
    case unreachable
    /// The relay did not answer before the deadline.
    case timedOut = "timed-out"
    /// The relay answered something that is not its protocol.
    case garbled
    /// The operating system refused a call.
    case system
  }

  /// What went wrong.
  package let kind: Kind
  /// The same for people, on one line: what was tried, where, what came back, what to do.
  package let message: String

  /// An error of `kind` explained by `message`, which must be a single line.
  package init(_ kind: Kind, _ message: String) {
    self.kind = kind
    self.message = message
  }

  /// The message.
  package var description: String { message }
}

extension RelayError {
  /// What the system refused.
  init(_ failure: SystemFailure) {
    self.init(failure.kind == .addressInUse ? .addressInUse : .system, failure.description)
  }
}

extension RelayError.Kind {
  /// The word that stands for the kind in an `error` line.
  var word: String { rawValue }

  /// The kind that `word` stands for.
  init?(word: Substring) { self.init(rawValue: String(word)) }
}
