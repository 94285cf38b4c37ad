import Campaign
import CanonicalJSON
import Environment
import Glibc
import Store

/// Exit codes; the verdicts' are `Verdict.exitCode`. No error has 1, which says that a guarantee is
/// violated, or that an expectation is not met.
enum ExitStatus {
  /// Something required could not be judged.
  static let unknown: Int32 = 2
  /// The command line asks for something that cannot be.
  static let usage: Int32 = 64
  /// A file is not what it should be.
  static let corrupt: Int32 = 65
  /// Something that has to be there is missing on this machine.
  static let unavailable: Int32 = 69
  /// The program, or the system under test, failed in a way that says nothing about guarantees.
  static let failure: Int32 = 70
  /// Interrupted by Ctrl-C, SIGTERM or SIGHUP (128 + SIGINT for all of them).
  static let interrupted: Int32 = 130
}

/// An error that ends the program with a message for people.
struct CommandFailure: Error {
  var status: Int32
  var message: String

  init(_ status: Int32, _ message: String) {
    self.status = status
    self.message = message
  }

  /// What any error of the program's modules means for whoever called it.
  init(_ error: any Error) {
    self = error as? CommandFailure ?? CommandFailure(Self.status(of: error), "\(error)")
  }

  private static func status(of error: any Error) -> Int32 {
    switch error {
    case let failure as ComparisonFailure: status(of: failure.cause)
    case is NoRunError, is RunTooLong: ExitStatus.usage
    case is PlanError, is JSONError, is GeneralHistoryFailure, is TarArchive.Fault:
      ExitStatus.corrupt
    case let failure as StoreError: status(of: failure)
    case let failure as SystemFailure:
      switch failure.kind {
      case .unavailable: ExitStatus.unavailable
      case .addressInUse: ExitStatus.usage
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
