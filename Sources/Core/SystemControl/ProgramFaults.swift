package import Environment
package import Harness

/// The programs of an application, as faults see them. They are counted from 0.
package protocol ProgramFaults: Sendable {
  /// Signals the program's processes, and returns what it then observed of them. Throws if the
  /// program was not running, or if the signal had no effect.
  func interrupt(_ program: Int, by fault: ProgramFault) async throws(SystemFailure) -> String
  /// Starts or resumes a program that `interrupt` was called for.
  func restore(_ program: Int, after fault: ProgramFault) async throws(SystemFailure)
  /// Carries out a `protocol-faults` step, and returns how many points fired.
  func fail(atPointsOf fault: Fault) async throws(SystemFailure) -> Int
}
