import Environment
import Harness
package import Judging
package import SystemControl

/// What Stoat changed about the system in some runs, as every summary and report shows it.
package struct ChangeList {
  private let changes: [SetupChange]
  private let isIncomplete: Bool

  package init(_ runs: [RunResult]) {
    changes = Self.merged(runs.flatMap(\.changes))
    isIncomplete = runs.contains { $0.recordedChanges == nil }
  }

  package init(changes: [SetupChange]) {
    self.changes = Self.merged(changes)
    isIncomplete = false
  }

  /// Generated runs differ in how many of their queues have witnesses.
  private static func merged(_ changes: [SetupChange]) -> [SetupChange] {
    changes.ordered.grouped(by: \.kind).flatMap { alike in
      guard alike[0].kind == .witness, alike.count > 1 else { return alike }
      return [SetupChange(.witness, DropWitnessPlan.change(of: "some queues"))]
    }
  }

  /// One sentence; nil if nothing was changed.
  package var sentence: String? {
    if changes.isEmpty { return nil }
    return "Changed: Stoat " + clauses.joined(separator: "; ") + "."
  }

  var clauses: [String] { changes.map { Readable.printable($0.text) } }

  /// The changes, and what each kind means for the result.
  package var section: Block {
    let items = changes.grouped(by: \.kind).map { alike in
      let texts = alike.map { Readable.printable($0.text) }
      return "Stoat \(texts.joined(separator: "; ")). \(alike[0].kind.consequence)"
    }
    let note = isIncomplete && !items.isEmpty ? "Other changes were not recorded." : nil
    return .section("What Stoat changed", [.list(texts: items), .text(note)])
  }
}

extension SetupChange.Kind {
  fileprivate var consequence: String {
    switch self {
    case .operatorStep: "Without an operator, the cluster may not recover."
    case .deliveryLimit:
      "From RabbitMQ 4.0 on, a quorum queue with the default limit drops a message after 20 "
        + "redeliveries."
    case .witness: "Dead-lettering adds load, and can change how a queue drops messages."
    case .storm:
      "Faults are far more frequent than in production. Confirm a finding with Ra's own timers."
    case .tracing: "That lowers their throughput, and can hide or expose a race."
    case .erlang: "Repeat a finding on a supported Erlang before you report it."
    case .netTick: "It decides how soon nodes detect a partition, and so how long an outage lasts."
    case .deadLetterRetry: "With the default, dead letters arrive later after a failover."
    case .leftOut: "The run's plan gives each setting with the reason, under left_out."
    case .queueType: "An existing classic queue cannot be redeclared in this way."
    case .streams: "A stream with fewer replicas tolerates fewer failures."
    case .distribution: "An official release may behave differently."
    case .resources: "Throughput is lower, and a memory alarm comes sooner, than on a server."
    }
  }
}
