import ArgumentParser
import Campaign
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
      Required; there is no default.
      """)
  var model: String?

  @Option(
    help: """
      The initial state: an integer or nil for registers, held or free for locks, [1 2 3] for sets \
      and queues, a string for the keys of kv. (default: nil, free or empty)
      """)
  var initial: String?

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

  /// The check that was asked for, of which so many run at the same time.
  func check(atATime jobs: Int) throws -> GeneralHistoryCheck {
    let names = ModelName.allCases.map(\.rawValue)
    guard let model else {
      throw CommandFailure(
        ExitStatus.usage,
        "--checker general needs a --model: \(names.joined(separator: ", "))")
    }
    let known = try known("model", model, among: names) {
      WrittenName.choice($0, of: ModelName.self)
    }
    return GeneralHistoryCheck(
      model: known, initial: try initialState(of: known),
      timeLimit: timeLimit?.duration ?? Self.defaultTime,
      maximumBytes: memoryLimit?.bytes ?? Self.defaultMemory.bytes / max(1, jobs))
  }

  private func initialState(of model: ModelName) throws -> InitialState {
    guard let initial else { return InitialState() }
    guard let state = InitialState(initial, of: model) else {
      throw CommandFailure(
        ExitStatus.usage,
        "--initial of a \(model.rawValue) takes \(InitialState.expected(of: model)), not "
          + "\"\(initial)\"")
    }
    return state
  }

  /// Refuses options that no other checker has.
  func requireAbsence() throws {
    if model != nil || initial != nil || timeLimit != nil || memoryLimit != nil {
      throw CommandFailure(
        ExitStatus.usage,
        "--model, --initial, --time-limit and --memory-limit apply only to --checker general; the "
          + "other checkers need no model or limits")
    }
  }
}
