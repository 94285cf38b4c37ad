import Program

/// A run that could not take place because of its hosts. It says nothing about the broker.
package struct HostFailure: ExitStatusError, CustomStringConvertible {
  /// When the hosts failed.
  package enum Moment: Sendable {
    /// They are down, full or in use, and may come back.
    case beforeRun
    case duringRun
  }

  package let moment: Moment
  package let description: String
  package let exitStatus: Int32

  package init(_ moment: Moment, _ description: String, status: Int32 = ExitStatus.failure) {
    self.moment = moment
    self.description = description
    exitStatus = status
  }
}
