import Synchronization

/// The workloads and checkers that a program adds to the built-in ones.
package struct Extensions: Sendable {
  private final class Box: Sendable {
    let extensions: Extensions

    init(_ extensions: Extensions) {
      self.extensions = extensions
    }
  }

  private static let box = AtomicLazyReference<Box>()

  /// Those of this program; empty in the stock program. They never change once a command runs.
  package static var installed: Extensions { box.load()?.extensions ?? Extensions() }

  /// The added workloads.
  package let workloads: [any Workload.Type]
  /// The added checkers.
  package let checkers: [any Checker.Type]
  /// The guarantees of the added checkers.
  package let guarantees: [Guarantee]

  /// A list of additions, which is not validated here.
  package init(workloads: [any Workload.Type] = [], checkers: [any Checker.Type] = []) {
    self.workloads = workloads
    self.checkers = checkers
    guarantees = checkers.flatMap { $0.guarantees }
  }

  /// Makes them those of this program. Only the first call has an effect.
  package func install() {
    _ = Self.box.storeIfNil(Box(self))
  }
}
