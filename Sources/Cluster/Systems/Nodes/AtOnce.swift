package import Environment

/// Does `work` for all items at the same time, and returns what came of each in their order.
///
/// Hosts are asked like that: what takes one of them a while does not add up.
package func atOnce<Item: Sendable, Value: Sendable>(
  _ items: [Item], _ work: @escaping @Sendable (Item) async throws(SystemFailure) -> Value
) async -> [Result<Value, SystemFailure>] {
  await withTaskGroup(of: (Int, Result<Value, SystemFailure>).self) { group in
    for (place, item) in items.enumerated() {
      group.addTask {
        do throws(SystemFailure) {
          return (place, .success(try await work(item)))
        } catch {
          return (place, .failure(error))
        }
      }
    }
    let found = await group.reduce(into: []) { $0.append($1) }
    return found.sorted { $0.0 < $1.0 }.map(\.1)
  }
}

extension Array {
  /// The values of the results; throws the first failure.
  @discardableResult
  func check<Value>() throws(SystemFailure) -> [Value]
  where Element == Result<Value, SystemFailure> {
    try map { (result) throws(SystemFailure) in try result.get() }
  }
}

extension Result {
  var error: Failure? { if case .failure(let error) = self { error } else { nil } }
}
