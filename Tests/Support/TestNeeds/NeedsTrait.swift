package import Testing

/// Puts a test or suite in a gate, and disables it with a reason if another gate is running or its
/// needs are not met.
///
/// Tests that need processes or RabbitMQ also run one at a time, so that a broad filter does not
/// start many clusters at once.
package struct NeedsTrait: TestTrait, SuiteTrait, TestScoping {
  /// Shared by the children of the current suite or test.
  @TaskLocal private static var siblings = AsyncMutex()

  let needs: [TestNeed]
  let declaredGate: Gate?

  package var isRecursive: Bool { true }

  @concurrent package func prepare(for test: Test) async throws {
    let gate = try Self.gate(of: test)
    guard let obstacle = gate?.obstacle ?? needs.lazy.compactMap(\.obstacle).first else { return }
    try await ConditionTrait.enabled(if: false, Comment(rawValue: obstacle)).prepare(for: test)
  }

  /// The outermost trait that implies a gate decides, because a disabled suite runs none of its
  /// tests. Nil for a quick test, which runs whenever its tier does.
  private static func gate(of test: Test) throws(GateConflict) -> Gate? {
    let traits = test.traits.compactMap { $0 as? NeedsTrait }
    guard let outermost = traits.first(where: { $0.declaredGate != nil || !$0.isQuick }) else {
      return nil
    }
    let gate = outermost.declaredGate ?? .main
    guard gate != .quick, traits.allSatisfy({ $0.declaredGate ?? gate == gate }) else {
      throw GateConflict()
    }
    return gate
  }

  private var isQuick: Bool { !needs.contains { [.time, .processes, .rabbitMQ].contains($0) } }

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
  package static func needs(_ needs: TestNeed..., gate: Gate? = nil) -> Self {
    Self(needs: needs, declaredGate: gate)
  }
}

private struct GateConflict: Error, CustomStringConvertible {
  let description = "a test must be in its suite's gate, and a quick test declares none"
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
