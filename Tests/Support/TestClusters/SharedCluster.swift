package import Testing

/// Boots one RabbitMQ cluster for all tests of a suite and its nested suites.
package struct SharedCluster: SuiteTrait, TestScoping {
  @TaskLocal private static var running: TestCluster?

  /// The cluster of the current suite.
  package static var current: TestCluster {
    get throws { try #require(running, "the suite has no SharedCluster") }
  }

  private let nodes: Int

  package init(nodes: Int) { self.nodes = nodes }

  @concurrent package func provideScope(
    for test: Test, testCase: Test.Case?,
    performing function: @concurrent @Sendable () async throws -> Void
  ) async throws {
    try await TestCluster.run(nodes: nodes) { cluster in
      try await Self.$running.withValue(cluster) { try await function() }
    }
  }
}
