import ArgumentParser
import Program
import RunFiles
import Checkers
import Environment
import Judging
import Linearizability
import Report

/// What `--checker general` wants to know besides.
struct GeneralArguments: ParsableArguments {
  /// How long a file may take if nobody says it.
  static let defaultTime = Duration.seconds(60)
  /// What the tables of all searches at the same time may take if nobody says it.
  static let defaultMemory = ByteCount(bytes: 2 << 30)

  @Option(
    help: """
      The model to check against: \(ModelName.allCases.map(\.rawValue).joined(separator: ", ")). \
      (default: inferred from the history's functions)
      """)
  var model: String?

  @Option(
    help: """
      The initial state: an EDN scalar or nil for registers, held or free for locks, [1 2 3] for \
      sets and queues, a string for the keys of kv, an integer for counter. (default: nil, free, \
      empty or 0)
      """)
  var initial: String?

  @Option(
    help: """
      Whether values are [key value] tuples whose keys are checked separately: \
      \(KeyMode.allCases.map(\.rawValue).joined(separator: ", ")). (default: auto)
      """)
  var keys: String?

  @Flag(help: "Let a register's or counter's read of nil match any value, as Knossos does.")
  var nilMatchesAny = false

  @Flag(help: "Check every read of a counter, even if the history marks some as :final?.")
  var allReads = false

  @Option(
    help: """
      The time limit per history, e.g. 500ms or 1.5m. The verdict is unknown if it is exceeded. \
      (default: \(Readable.duration(defaultTime)))
      """)
  var timeLimit: TimeSpan?

  @Option(
    help: """
      The memory limit for the search of one history, e.g. 512MiB. The verdict is unknown if it is \
      exceeded. (default: \(defaultMemory.text), divided by the number of parallel jobs)
      """)
  var memoryLimit: ByteCount?

  /// Whether any of these options was given.
  var isGiven: Bool {
    model != nil || initial != nil || keys != nil || nilMatchesAny || allReads || timeLimit != nil
      || memoryLimit != nil
  }

  /// The check for `files` histories at a time, which share `jobs` threads.
  func check(
    files: Int, jobs: Int?, functionNames: [String: String]
  ) throws -> GeneralHistoryCheck {
    var chosen: ModelName?
    if let model {
      let named: ModelName = try known("model", model)
      _ = try GeneralHistoryCheck.initialState(initial, of: named)
      guard !nilMatchesAny || named == .register || named == .casRegister || named == .counter
      else {
        throw CommandFailure.usage(
          "--nil-matches-any applies only to register, cas-register and counter")
      }
      guard !allReads || named == .counter else {
        throw CommandFailure.usage("--all-reads applies only to counter")
      }
      chosen = named
    }
    var options = GeneralOptions(nilMatchesAny: nilMatchesAny)
    options.checksAllReads = allReads
    if let keys { options.keys = try known("key mode", keys) }
    return GeneralHistoryCheck(
      model: chosen, initial: initial, options: options, functionNames: functionNames,
      timeLimit: timeLimit?.duration ?? Self.defaultTime,
      maximumBytes: memoryLimit?.bytes ?? Self.defaultMemory.bytes / max(1, files),
      threads: max(1, (jobs ?? GeneralHistoryCheck.cores) / max(1, files)))
  }

  /// Refuses options that no other checker has.
  func requireAbsence() throws {
    guard isGiven else { return }
    throw CommandFailure.usage(
      "--model, --initial, --keys, --nil-matches-any, --all-reads, --time-limit and --memory-limit "
        + "apply only to --checker general; the other checkers need no model or limits")
  }
}
