/// The `ha-*` keys of the policy that applies to a queue.
package struct MirrorPolicy: Hashable, Sendable {
  /// `ha-mode` with its `ha-params`.
  package enum Mode: Hashable, Sendable {
    case all
    /// The number of replicas, including the master.
    case exactly(Int)
    /// Node names. Unknown names are ignored, and `rabbit@n1` also names `n1`.
    case nodes([String])
  }

  /// `ha-sync-mode`.
  package enum SyncMode: String, Hashable, Sendable {
    case manual, automatic
  }

  /// Whether a mirror is promoted when none is synchronised.
  package enum Promotion: String, Hashable, Sendable {
    case always
    case whenSynced = "when-synced"
  }

  /// Which nodes have a replica.
  package var mode: Mode
  /// Whether new mirrors are synchronised without a request.
  package var syncMode = SyncMode.manual
  /// `ha-sync-batch-size`, in messages.
  package var syncBatchSize = 4_096
  /// `ha-promote-on-failure`.
  package var promoteOnFailure = Promotion.always
  /// `ha-promote-on-shutdown`.
  package var promoteOnShutdown = Promotion.whenSynced

  /// A policy with RabbitMQ's defaults.
  package init(mode: Mode) {
    self.mode = mode
  }

  /// Whether the policy permits a replica on the node with this name.
  func allows(_ name: String) -> Bool {
    guard case .nodes(let names) = mode else { return true }
    return names.contains(name) || names.contains("rabbit@\(name)")
  }

  var maximumMirrors: Int {
    guard case .exactly(let count) = mode else { return .max }
    return max(0, count - 1)
  }
}
