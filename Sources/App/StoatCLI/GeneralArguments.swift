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
      What the operations were done to: \
      \(ModelName.allCases.map(\.rawValue).joined(separator: ", ")).
      """)
  var model: String?

  @Option(
    help: """
      What it was like before the first operation: a whole number or nil for registers, held or \
      free, [1 2 3] for sets and queues, a text for the keys of kv. Default: nil, free, empty.
      """)
  var initial: String?

  @Option(
    help: """
      How long a history may take, as 500ms, 30s or 1.5m; what is not decided by then is \
      unknown. Default: \(Readable.duration(defaultTime)).
      """)
  var timeLimit: TimeSpan?

  @Option(
    help: """
      What the tables of the search for one history may take, as 512MiB or 4GiB; what needs more \
      is unknown. Default: \(defaultMemory.text), divided by the histories judged at the same time.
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
        "--model, --initial, --time-limit and --memory-limit belong to --checker general; all "
          + "other checkers take a time that grows with the length of the history, and no more")
    }
  }
}
