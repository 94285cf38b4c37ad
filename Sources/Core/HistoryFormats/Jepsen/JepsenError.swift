/// Why a Jepsen history cannot be read.
package struct JepsenError: Error, Hashable, Sendable, CustomStringConvertible {
  /// What can be wrong.
  package enum Problem: Hashable, Sendable {
    /// The text is no EDN, or no history.
    case syntax(String)
    /// Two operations have this `:index`.
    case duplicateIndex(Int64)
    /// A process ends what it has not begun.
    case endWithoutInvoke(JepsenType, function: String, process: Int64)
    /// A process begins something while it has something else open.
    case invokeWhileOpen(process: Int64)
    /// A process does something after an `:info` has retired it.
    case retired(process: Int64)
    /// What is put into a queue is nothing that can be told from the rest.
    case enqueuedValue(String)
    /// A drain ends with something else than a collection.
    case drained(String)
    /// A dequeue or drain returns a map, or a collection inside its collection.
    case returnedCollection(String, function: String)
    /// It is a history of something else than a queue.
    case notOfQueue(function: String)
    /// There is more of it than a history can hold.
    case tooLong
  }
  /// The line on which the operation begins, or the place of a syntax error, from 1.
  ///
  /// For operations that no file holds it is their place in the order in which they were given.
  package var line: Int
  /// The byte in the line, from 1; nil where the whole operation is meant.
  package var column: Int?
  /// What is wrong.
  package var problem: Problem

  /// An error.
  package init(line: Int, column: Int? = nil, _ problem: Problem) {
    self.line = line
    self.column = column
    self.problem = problem
  }

  /// The error for people.
  package var description: String { "line \(line): \(text)" }

  /// The error without its line.
  package var text: String {
    (column.map { "column \($0): " } ?? "") + problem.text
  }
}

extension JepsenError.Problem {
  fileprivate var text: String {
    switch self {
    case .syntax(let problem): problem
    case .duplicateIndex(let index): "duplicate :index \(index)"
    case .endWithoutInvoke(let type, let function, let process):
      "process \(process) completes :\(function) with :\(type.name) but has not invoked it"
    case .invokeWhileOpen(let process):
      "process \(process) invokes an operation before its previous one has completed"
    case .retired(let process): "process \(process) continues after an :info, which retires it"
    case .enqueuedValue(let value):
      "\(value) is enqueued; a value must be an integer, a string or a keyword"
    case .drained(let value): "a :drain returns \(value), which is not a collection of values"
    case .returnedCollection(let value, let function):
      "a :\(function) returns \(value.prefix(80)) as a value; a value must be an integer, "
        + "a string or a keyword, and a batch a vector, list or set of values"
    case .notOfQueue(let function):
      ":\(function) is not a queue operation; expected :enqueue, :dequeue or :drain (rename it "
        + "with --map \(function)=FUNCTION, or use --checker general for other models)"
    case .tooLong: "the history exceeds the limit of \(Int32.max - 1) operations"
    }
  }
}
