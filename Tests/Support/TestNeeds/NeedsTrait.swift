package import Testing

/// Disables a test or suite whose needs are not met, and gives the reason.
///
/// Tests that need processes or RabbitMQ also run one at a time, so that a broad filter does not
/// start many clusters at once.
package struct NeedsTrait: TestTrait, SuiteTrait, TestScoping {
  /// Shared by the children of the current suite or test.
  @TaskLocal private static var siblings = AsyncMutex()

  let needs: [TestNeed]

  package var isRecursive: Bool { true }

  @concurrent package func prepare(for test: Test) async throws {
    guard let obstacle = needs.lazy.compactMap(\.obstacle).first else { return }
    try await ConditionTrait.enabled(if: false, Comment(rawValue: obstacle)).prepare(for: test)
  }

  package func scopeProvider(for test: Test, testCase: Test.Case?) -> Self? {
    needs.contains(.processes) || needs.contains(.rabbitMQ) ? self : nil
  }

  @concurrent package func provideScope(
    for test: Test, testCase: Test.Case?,
    performing function: @concurrent @Sendable () async throws -> Void
  ) async throws {
    try await Self.siblings.withLock {
      try await Self.$siblings.withValue(AsyncMutex()) { try await function() }
    }
  }
}

extension Trait where Self == NeedsTrait {
  /// Put it before traits that start something, such as `SharedCluster`.
  package static func needs(_ needs: TestNeed...) -> Self { Self(needs: needs) }
}

/// A first-come, first-served lock that is held across suspensions.
private actor AsyncMutex {
  private var isHeld = false
  private var waiters: [CheckedContinuation<Void, Never>] = []

  func withLock(_ body: @concurrent @Sendable () async throws -> Void) async throws {
    if isHeld { await withCheckedContinuation { waiters.append($0) } }
    isHeld = true
    defer {
      if waiters.isEmpty { isHeld = false } else { waiters.removeFirst().resume() }
    }
    try await body()
  }
}
