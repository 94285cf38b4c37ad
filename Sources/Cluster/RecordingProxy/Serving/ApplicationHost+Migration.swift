package import Applications
package import Environment
import Harness
import Locks
package import Operations
import SystemControl

// What an operator does with the programs during a migration.
extension ApplicationHost {
  /// By program: the queues that it has consumed from, and those that it has published to by name.
  package var usage: [(consumed: [QueueName], named: [QueueName])] {
    proxy.record { run in
      application.commands.indices.map { program in
        let consumed = run.clients.filter { $0.program == program && $0.use != .publish }
        return (
          consumed.map(\.queue).uniqued().map(run.topology.name),
          run.programs[program].namedQueues.map(run.topology.name)
        )
      }
    }
  }

  /// The programs that receive direct replies, and those that send them.
  package var directReplies: (callers: [Int], responders: [Int]) {
    proxy.record { run in
      let programs = application.commands.indices
      return (
        programs.filter { run.programs[$0].callsDirectly && !run.programs[$0].hasExited },
        programs.filter { run.programs[$0].repliesDirectly }
      )
    }
  }

  /// How many messages have been published to all queues.
  package var publishCount: Int { proxy.record { $0.topology.publishCount } }

  private var defaultLogin: Credentials { login(to: application.definitions.virtualHosts[0].name) }

  /// Sends SIGTERM and waits. Returns false if the program has already ended.
  package func stop(program: Int) async -> Bool {
    proxy.record { $0.extendFaultPeriod() }
    return (try? await commands.interrupt(program, by: .stop)) != nil
  }

  /// Starts a stopped program with the addresses of these nodes.
  package func start(program: Int, on nodes: [NodeID]) async throws {
    try await commands.redirect(program, to: nodes, as: defaultLogin)
    try await commands.restore(program, after: .stop)
    proxy.record { $0.extendFaultPeriod() }
  }

  /// Opens a port to these nodes for Stoat's generated clients, which count as programs.
  package func listen(for program: Int, nodes: [NodeID]) async throws -> Int {
    try await proxy.listen(for: program, nodes: nodes)
  }

  /// Chooses the nodes for the checks and the drain; `others` is by virtual host.
  package func finish(on nodes: [NodeID], others: [String: [NodeID]]) async throws {
    try await commands.redirect(application.commands.count + 1, to: nodes, as: defaultLogin)
    serving.withLock { $0 = nodes }
    elsewhere.withLock { $0 = others }
  }

  /// Changes the record of the migration; `change` gets the time of the history.
  package func note(_ change: (inout MigrationRecord, Instant) -> Void) {
    proxy.record { run in
      guard var record = run.migration else { return }
      change(&record, run.now)
      run.migration = record
    }
  }
}
