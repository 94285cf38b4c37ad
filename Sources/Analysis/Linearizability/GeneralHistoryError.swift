/// Why a history cannot be judged: where the file is broken, or what no such thing does.
package struct GeneralHistoryError: Error, Hashable, Sendable, CustomStringConvertible {
  /// What can be wrong.
  package enum Problem: Hashable, Sendable {
    /// There is nothing but white space in it.
    case empty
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
    /// No model has this function together with the earlier ones.
    case noModel(String, after: [String])
    /// Unrelated models have all functions of the history.
    case severalModels([ModelName], functions: [String])
    /// One operation has a `[key value]` tuple and another does not.
    case ambiguousKeys(keyed: Example, plain: Example)
    /// An operation has no `:key`, although another has.
    case missingKey(keyedLine: Int)
    /// A value in a history of independent keys is not `[key value]`.
    case notTuple(String, function: String)
    /// A dequeue returns a collection of values.
    case batchDequeue
    /// A call ends with other arguments than it was invoked with.
    case otherArguments(process: Int64, function: String)
    /// There is more of it than can be numbered.
    case tooLong
    /// The file has more bytes than so many.
    case tooLarge(bytes: Int)
  }

  /// An invocation that a message quotes.
  package struct Example: Hashable, Sendable {
    var line: Int
    var function: String
    var value: String
  }

  /// The line, from 1.
  package var line: Int
  /// What is wrong.
  package var problem: Problem
  /// Whether `line` counts entries, because the file is a single line.
  var countsEntries = false

  /// An error.
  package init(line: Int, _ problem: Problem) {
    self.line = line
    self.problem = problem
  }

  /// The line and what is wrong, for people.
  package var description: String {
    "\(countsEntries ? "entry" : "line") \(line): \(problem.text)"
  }
}

extension GeneralHistoryError.Problem {
  /// What is wrong, for people.
  fileprivate var text: String {
    switch self {
    case .empty: "the file is empty"
    case .syntax(let problem): problem
    case .endWithoutInvoke(let process, let function):
      "process \(process) completes :\(Self.cut(function)) without invoking it"
    case .invokeWhileOpen(let process):
      "process \(process) invokes an operation before its previous one has completed"
    case .retired(let process):
      "process \(process) is reused after an :info, which retires it; continue under a new process "
        + "number"
    case .unknownFunction("drain", model: .fifo):
      "the fifo model has no :drain; use --checker linearizable-fifo, which reads drains"
    case .batchDequeue:
      "the fifo model has no batch :dequeue; use --checker linearizable-fifo, which reads batches"
    case .unknownFunction(let function, let model):
      "the \(model.rawValue) model has no :\(Self.cut(function)); it supports \(model.functionList)"
        + Self.advice(on: function)
    case .noModel(let function, let earlier):
      "no model has \(Self.list(earlier + [function]))" + Self.advice(on: function)
    case .severalModels(_, functions: []):
      "cannot infer the model, because the history has no client operations; give a --model"
    case .severalModels(let models, let functions):
      "cannot infer the model: the history has only \(Self.list(functions)), which fits "
        + "\(models.map(\.rawValue).joined(separator: " and ")); give a --model"
    case .ambiguousKeys(let keyed, let plain):
      "cannot tell whether values are [key value]: \(Self.quote(keyed)) has a key, but "
        + "\(Self.quote(plain)) has none; use --keys independent or --keys none"
    case .missingKey(let line):
      "this operation has no :key, but the one on line \(line) has; add it, or use --keys none"
    case .notTuple(let value, let function):
      ":\(function) has the value \(Self.cut(value)), but independent keys need [key value]"
    case .unfitValue(let value, let function):
      ":\(Self.cut(function)) cannot have the value \(Self.cut(value))"
        + (value.first == "[" && function != "cas" ? Self.vectorAdvice : "")
    case .otherArguments(let process, let function):
      "process \(process) completes :\(Self.cut(function)) with different arguments than it invoked"
    case .tooLong: "the history exceeds the limit of \(Int32.max - 1) operations"
    case .tooLarge(let bytes):
      "the file is larger than \(bytes >> 30) GiB, the limit of --checker general"
    }
  }

  private static let vectorAdvice =
    "; use --keys independent if it is [key value], or --keys none if it is one value"

  private static func advice(on function: String) -> String {
    if function == "txn" { return "; Stoat does not check transactions, Elle does" }
    let models = ModelName.allCases.filter { $0.functions.contains(function) }
    let owners = models.map(\.rawValue).joined(separator: ", ")
    return (models.isEmpty ? "" : "; :\(function) belongs to \(owners)")
      + "; if it is another name for a model's function, use --map \(cut(function))=FUNCTION"
  }

  private static func list(_ functions: [String]) -> String {
    functions.map { ":\(cut($0))" }.joined(separator: " and ")
  }

  private static func quote(_ example: GeneralHistoryError.Example) -> String {
    ":\(example.function) \(cut(example.value)) on line \(example.line)"
  }

  /// What a file says, as much of it as belongs into a message.
  private static func cut(_ text: String) -> String {
    text.utf8.count > 200 ? "\(text.prefix(160))…" : text
  }
}
