/// Why a history cannot be judged: where the file is broken, or what no such thing does.
package struct GeneralHistoryError: Error, Hashable, Sendable, CustomStringConvertible {
  /// What can be wrong.
  package enum Problem: Hashable, Sendable {
    /// There is nothing but white space in it.
    case empty
    /// It begins as none of the formats does.
    case unknownFormat
    /// It is JSON.
    case json
    /// The text is not what its format allows, or the file ends too early.
    case syntax(String)
    /// A process ends what it has not invoked.
    case endWithoutInvoke(process: Int64, function: String)
    /// A process invokes something while its last call is open.
    case invokeWhileOpen(process: Int64)
    /// A process does something after a result in doubt has retired it.
    case retired(process: Int64)
    /// Something is done to the thing that its model does not know.
    case unknownFunction(String, model: ModelName)
    /// A function has a value that it cannot have.
    case unfitValue(String, function: String)
    /// A dequeue returns a collection of values.
    case batchDequeue
    /// A call ends with other arguments than it was invoked with.
    case otherArguments(process: Int64, function: String)
    /// There is more of it than can be numbered.
    case tooLong
    /// The file has more bytes than so many.
    case tooLarge(bytes: Int)
    /// The time was over before all of it was read.
    case outOfTime
  }

  /// The line, from 1.
  package var line: Int
  /// What is wrong.
  package var problem: Problem

  /// An error.
  package init(line: Int, _ problem: Problem) {
    self.line = line
    self.problem = problem
  }

  /// The line and what is wrong, for people.
  package var description: String { "line \(line): \(problem.text)" }
}

extension GeneralHistoryError.Problem {
  /// What is wrong, for people.
  fileprivate var text: String {
    switch self {
    case .empty: "the file is empty"
    case .unknownFormat:
      "unknown format; expected a Jepsen history in EDN, a jepsen.util log, or one map with a :key "
        + "per line"
    case .json:
      "this is JSON; check a queue history in JSONL without --checker general"
    case .syntax(let problem): problem
    case .endWithoutInvoke(let process, let function):
      "process \(process) completes :\(Self.cut(function)) without invoking it"
    case .invokeWhileOpen(let process):
      "process \(process) invokes an operation before its previous one has completed"
    case .retired(let process): "process \(process) is reused after an :info"
    case .unknownFunction("drain", model: .fifo):
      "the fifo model has no :drain; use --checker linearizable-fifo, which reads drains"
    case .batchDequeue:
      "the fifo model has no batch :dequeue; use --checker linearizable-fifo, which reads batches"
    case .unknownFunction(let function, let model):
      "the \(model.rawValue) model has no :\(Self.cut(function)); it supports \(model.functionList)"
    case .unfitValue(let value, let function):
      ":\(Self.cut(function)) cannot have the value \(Self.cut(value))"
    case .otherArguments(let process, let function):
      "process \(process) completes :\(Self.cut(function)) with different arguments than it invoked"
    case .tooLong: "the history exceeds the limit of \(Int32.max - 1) operations"
    case .tooLarge(let bytes):
      "the file is larger than \(bytes >> 20) MiB, the limit of --checker general"
    case .outOfTime: "timed out while reading this line"
    }
  }

  /// What a file says, as much of it as belongs into a message.
  private static func cut(_ text: String) -> String {
    text.utf8.count > 200 ? "\(text.prefix(160))…" : text
  }
}
