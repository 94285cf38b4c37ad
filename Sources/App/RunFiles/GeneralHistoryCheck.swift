import Hosts
import Program
import Dispatch
import Glibc
package import Judging
package import Linearizability
import Locks
import Store

/// Checks history files against a model, within limits of time and memory.
package struct GeneralHistoryCheck: Sendable {
  private static let maximumFileBytes = 8 << 30
  private static let chunkBytes = 256 << 10
  /// Smaller files are checked faster than threads start.
  private static let parallelBytes = 256 << 10

  /// Nil to infer it from each history.
  private let model: ModelName?
  private let initial: String?
  private let options: GeneralOptions
  private let functionNames: [String: String]
  private let timeLimit: Duration
  private let maximumBytes: Int
  private let threads: Int

  /// `timeLimit` and `maximumBytes` apply to each history, whose keys are checked on up to
  /// `threads` threads. `functionNames` maps a history's functions to the model's.
  package init(
    model: ModelName?, initial: String? = nil, options: GeneralOptions = GeneralOptions(),
    functionNames: [String: String] = [:], timeLimit: Duration, maximumBytes: Int, threads: Int = 1
  ) {
    self.model = model
    self.initial = initial
    self.options = options
    self.functionNames = functionNames
    self.timeLimit = timeLimit
    self.maximumBytes = maximumBytes
    self.threads = threads
  }

  /// The number of cores that are online.
  package static var cores: Int { LocalHost.processors }

  /// The state that `--initial` names. Throws a usage error if the model has no such state.
  package static func initialState(_ text: String?, of model: ModelName) throws -> InitialState {
    guard let text else { return InitialState() }
    guard let state = InitialState(text, of: model) else {
      throw CommandFailure.usage(
        "--initial of a \(model.rawValue) takes \(InitialState.expected(of: model)), not "
          + "\"\(text)\"")
    }
    return state
  }

  /// The result for the file at `path`.
  ///
  /// Throws `StoreError` if it cannot be read, `GeneralHistoryFailure` if it is not a history of
  /// the model, and a usage error if the model cannot be inferred.
  package func line(about path: String) throws -> GeneralLine {
    let deadline = ContinuousClock.now + timeLimit
    do {
      guard let (history, bytes) = try read(path, until: deadline) else {
        return GeneralLine(file: path, outcome: .unread(model))
      }
      let chosen = try model ?? history.inferredModel(keys: options.keys)
      return try check(history, bytes: bytes, at: path, against: chosen, until: deadline)
    } catch let error as GeneralHistoryError {
      let failure = GeneralHistoryFailure(path: path, error: error)
      guard case .severalModels = error.problem else { throw failure }
      throw CommandFailure.usage(failure.description)
    }
  }

  /// The result if the file is a history of a model other than a queue; otherwise nil.
  ///
  /// Throws if it is clearly not about a queue, but its model cannot be inferred.
  package func lineUnlessQueue(about path: String) throws -> GeneralLine? {
    let deadline = ContinuousClock.now + timeLimit
    guard let (history, bytes) = try? read(path, until: deadline), history.isClearlyNotQueue
    else { return nil }
    do {
      let chosen = try history.inferredModel(keys: options.keys)
      return try check(history, bytes: bytes, at: path, against: chosen, until: deadline)
    } catch let error as GeneralHistoryError {
      throw GeneralHistoryFailure(path: path, error: error)
    }
  }

  /// The history and the size of its text; nil if the deadline passes first.
  private func read(
    _ path: String, until deadline: ContinuousClock.Instant
  ) throws -> (GeneralHistory, Int)? {
    let file = try PlainFile.open(path, acceptsStream: true)
    let length = try file.length
    guard length <= Self.maximumFileBytes else {
      throw GeneralHistoryError(line: 1, .tooLarge(bytes: Self.maximumFileBytes))
    }
    var reader = GeneralHistoryReader(fileBytes: length)
    var chunk: [UInt8] = []
    for offset in stride(from: 0, to: length, by: Self.chunkBytes) {
      try file.read(at: offset, count: min(Self.chunkBytes, length - offset), into: &chunk)
      try reader.receive(chunk[...])
      if ContinuousClock.now >= deadline { return nil }
    }
    return (try reader.finish(renaming: functionNames), length)
  }

  private func check(
    _ history: GeneralHistory, bytes: Int, at path: String, against chosen: ModelName,
    until deadline: ContinuousClock.Instant
  ) throws -> GeneralLine {
    let state = try Self.initialState(initial, of: chosen)
    var outcome = try GeneralCheck.run(
      model: chosen, initial: state, options: options, history: history, maximumBytes: maximumBytes,
      executor: ThreadedKeyExecutor(width: bytes < Self.parallelBytes ? 1 : threads),
      isOver: { ContinuousClock.now >= deadline })
    outcome.isModelInferred = model == nil
    return GeneralLine(file: path, outcome: outcome)
  }
}

/// Checks keys on `width` threads, each of which takes the next key when it is free.
private struct ThreadedKeyExecutor: KeyExecutor {
  let width: Int

  func map<Value: Sendable>(_ keys: [Int], _ body: @Sendable (Int) -> Value) -> [Value] {
    guard width > 1, keys.count > 1 else { return keys.map { body($0) } }
    let next = Locks.Lock<Int>(0)
    let results = Locks.Lock<[Value?]>(Array(repeating: nil, count: keys.count))
    DispatchQueue.concurrentPerform(iterations: min(width, keys.count)) { _ in
      while true {
        let index: Int = next.withLock { taken in
          taken += 1
          return taken - 1
        }
        if index >= keys.count { return }
        let value = body(keys[index])
        results.withLock { $0[index] = value }
      }
    }
    let values: [Value?] = results.withLock { $0 }
    return values.compactMap { $0 }
  }
}

/// Why the file at a path is not a history that a model can check.
package struct GeneralHistoryFailure: ExitStatusError, Hashable, CustomStringConvertible {
  package let exitStatus = ExitStatus.corrupt
  /// The file.
  package var path: String
  /// Where it is broken.
  package var error: GeneralHistoryError

  /// For people.
  package var description: String { "\(path): \(error)" }
}
