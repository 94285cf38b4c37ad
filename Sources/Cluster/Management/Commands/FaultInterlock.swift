import Locks

/// Ends all fault injection once a command may have reached another cluster, or a repair has
/// failed. It is never reset: somebody has to look at the cluster first.
package final class FaultInterlock: Sendable {
  /// Why no further fault is injected.
  package enum Trip: Hashable, Sendable {
    /// A command did not affect the node that Stoat observes.
    case wrongTarget(String)
    case failedRepair
  }

  private struct State {
    var trip: Trip?
    var effective: Set<FaultsFile.Action> = []
  }

  /// The cells of a night and its search each read the faults file, but must stop together.
  package static let ofProcess = FaultInterlock()

  private let state = Lock(State())

  /// The first cause; nil while faults may be injected.
  package var trip: Trip? { state.withLock { $0.trip } }

  /// `action` is the command without effect, whatever it seemed to do earlier.
  func set(_ trip: Trip, by action: FaultsFile.Action? = nil) {
    state.withLock { state in
      state.trip = state.trip ?? trip
      if let action { state.effective.remove(action) }
    }
  }

  func noteEffect(of action: FaultsFile.Action) {
    state.withLock { _ = $0.effective.insert(action) }
  }

  func hasSeenEffect(of action: FaultsFile.Action) -> Bool {
    state.withLock { $0.effective.contains(action) }
  }
}

extension FaultInterlock.Trip: CustomStringConvertible {
  package var description: String {
    switch self {
    case .wrongTarget(let evidence):
      "Stoat stopped injecting faults, because \(evidence). Check what the command has reached"
    case .failedRepair: "Stoat stopped injecting faults, because the cluster could not be restored"
    }
  }
}
