/// A lock that only the process that acquired it can release. It is not reentrant.
package struct OwnerLock: Model {
  /// An operation and the process that invoked it.
  package enum Operation: Hashable, Sendable {
    /// The process acquired the lock.
    case acquire(process: Int64)
    /// The process released the lock.
    case release(process: Int64)
  }

  /// The state is the process that holds the lock; initially there is none.
  package let initial: Int64? = nil

  /// A free lock.
  package init() {}

  /// Any process can acquire a free lock; only the holder can release it.
  package func step(_ state: Int64?, _ operation: Operation) -> Successors<Int64?> {
    switch operation {
    case .acquire(let process): state == nil ? .one(process) : .none
    case .release(let process): state == process ? .one(nil) : .none
    }
  }

  /// An indeterminate acquire or release may take effect.
  package func unfinished(_ operation: Operation) -> Operation? { operation }
}

extension OwnerLock: RecordedModel {
  /// Values are ignored: tests use them for lock names and fencing tokens as well as for owners.
  func operation(_ said: RecordedWords) -> Operation? {
    said.function == .acquire ? .acquire(process: said.process) : .release(process: said.process)
  }

  func words(for operation: Operation) -> (operation: String, result: String) {
    switch operation {
    case .acquire: ("acquire", "ok")
    case .release: ("release", "ok")
    }
  }

  func words(for state: Int64?) -> String { state.map { "held by process \($0)" } ?? "free" }
}
