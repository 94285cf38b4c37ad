import Agent
import Locks

/// Something that comes to hold, and that others may ask for.
final class Flag: Sendable {
  private let value = Lock(false)

  var isSet: Bool { value.withLock { $0 } }

  func set() { value.withLock { $0 = true } }
}

extension AgentHost.Patience {
  /// Tests share two processors with all others, and may wait for their turn.
  static let ofTests = AgentHost.Patience(allowance: .seconds(200))
}
