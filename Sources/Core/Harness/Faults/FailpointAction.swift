package import Operations

/// What a failpoint does when a process calls its function.
package enum FailpointAction: String, Hashable, Sendable, CaseIterable {
  /// Suspends the process for a time.
  case hold
  /// Kills the process.
  case crash
  /// Kills the node.
  case kill

  package var fault: FaultKind {
    switch self {
    case .hold: .holdAtCall
    case .crash: .crashAtCall
    case .kill: .killAtCall
    }
  }
}

extension FaultOptionKey where Value == Duration {
  package static var callTimeout: Self {
    .duration(
      "timeout", default: .seconds(10), in: .milliseconds(1) ... .seconds(600),
      "How long to wait for a call of the function (default: 10s).")
  }

  package static var holdTime: Self {
    .duration(
      "hold-for", default: .milliseconds(500), in: .milliseconds(1) ... .seconds(60),
      "How long a caller is suspended (default: 500ms).")
  }

  package static var repeatTime: Self {
    .duration(
      "repeat-for", default: .zero, in: .zero ... .seconds(600),
      "For how long after the first call further calls are held too (default: only the first).")
  }
}

extension FaultEvidence {
  /// How long a failpoint waited for its call before its step began. It records that as `before`.
  package var waitForCall: Duration? { figure(.before).map { .nanoseconds($0) } }

  /// Whether a failpoint's caller was part of a client's connection, which it records as one of
  /// `connections`.
  package var isOfClient: Bool { figure(.connections) == 1 }

  /// Whether all classic and mirrored queues outlived a failpoint's caller, so that it records none
  /// as `affected`.
  package var sparesClassicQueues: Bool { figure(.affected) == 0 }
}
