import Program
import Requests
import TestSupport

@testable import Rehearsal

/// A suite that plans rehearsals without a cluster.
protocol RehearsalPlanning {
  var scratch: ScratchDirectory { get }
}

extension RehearsalPlanning {
  /// The default export is Tests/Programs/installation.json, with its retry queues named.
  func plan(
    _ export: String? = nil, route: String = "in-place",
    change: (inout RehearsalInput) -> Void = { _ in }
  ) async throws -> RehearsalPlan {
    var input = RehearsalInput()
    input.plan.brokerConfiguration.definitions = try scratch.write(
      "export.json", export ?? ProjectFiles.text("Tests/Programs/installation.json"))
    input.targetVersion = "4.2.5"
    input.route = route
    if export == nil { input.retryQueues = ["retry"] }
    change(&input)
    return try await RehearsalPlan(input, isDryRun: true, notices: Notices { _ in })
  }
}
