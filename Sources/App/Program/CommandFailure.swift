import CanonicalJSON
import Environment
import Glibc
import Store

/// Exit codes; the verdicts' are `Verdict.exitCode`. No error has 1, which says that a guarantee is
/// violated, or that an expectation is not met.
package enum ExitStatus {
  /// Something required could not be judged.
  package static let unknown: Int32 = 2
  /// The command line asks for something that cannot be.
  package static let usage: Int32 = 64
  /// A file is not what it should be.
  package static let corrupt: Int32 = 65
  /// Something that has to be there is missing on this machine.
  package static let unavailable: Int32 = 69
  /// The program, or the system under test, failed in a way that says nothing about guarantees.
  package static let failure: Int32 = 70
  /// Interrupted by Ctrl-C, SIGTERM or SIGHUP (128 + SIGINT for all of them).
  package static let interrupted: Int32 = 130
}

/// An error that knows its exit code.
package protocol ExitStatusError: Error {
  /// One of `ExitStatus`.
  var exitStatus: Int32 { get }
}

/// An error with the exit code that it stands for.
package struct CommandFailure: Error {
  package var status: Int32
  package var message: String

  package init(_ status: Int32, _ message: String) {
    self.status = status
    self.message = message
  }

  package static func usage(_ message: String) -> Self { Self(ExitStatus.usage, message) }

  /// What any error of the program's modules means for whoever called it.
  package init(_ error: any Error) {
    self = error as? CommandFailure ?? CommandFailure(Self.status(of: error), "\(error)")
  }

  private static func status(of error: any Error) -> Int32 {
    switch error {
    case let failure as any ExitStatusError: failure.exitStatus
    case is JSONError, is TarArchive.Fault:
      ExitStatus.corrupt
    case let failure as StoreError: status(of: failure)
    case let failure as SystemFailure:
      switch failure.kind {
      case .unavailable: ExitStatus.unavailable
      case .addressInUse: ExitStatus.usage
      case .rejected: ExitStatus.corrupt
      case .timedOut, .failed: ExitStatus.failure
      }
    default: ExitStatus.failure
    }
  }

  private static func status(of error: StoreError) -> Int32 {
    switch error {
    case .history, .journal: return ExitStatus.corrupt
    case .stalled: return ExitStatus.failure
    case .system(let action, _, let code):
      // What the user named is not there, or not for him; the rest is the machine's.
      let own = [
        EACCES, ENOENT, ENOTDIR, EISDIR, EROFS, EEXIST, ENAMETOOLONG, EPERM, ELOOP, ESPIPE, ENXIO,
      ]
      if own.contains(code) || action == "read" && code == EFBIG { return ExitStatus.usage }
      return [EMFILE, ENFILE].contains(code) ? ExitStatus.unavailable : ExitStatus.failure
    }
  }
}

/// Looks a name up among the known ones, in any letter case; the error names the nearest.
package func known<Value>(
  _ what: String, _ name: String, among names: [String], _ find: (String) -> Value?
) throws -> Value {
  if let value = find(WrittenName.find(name, among: names) ?? name) { return value }
  throw CommandFailure.usage(
    "unknown \(what) \"\(name)\"\(NearestName.suggestion(for: name, among: names)); "
      + "known: \(names.joined(separator: ", "))")
}

/// Looks a name up among the cases of an enum.
package func known<Choice: RawRepresentable<String> & CaseIterable>(
  _ what: String, _ name: String
) throws -> Choice {
  try known(what, name, among: Choice.allCases.map(\.rawValue)) { Choice(rawValue: $0) }
}

/// Throws if an option has a value outside its range.
package func checkRange(_ option: String, _ value: Int?, _ range: ClosedRange<Int>) throws {
  guard let value, !range.contains(value) else { return }
  throw CommandFailure.usage(
    "\(option) takes \(range.lowerBound) to \(range.upperBound), not \(value)")
}
