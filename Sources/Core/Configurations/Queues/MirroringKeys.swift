import Environment
import Features
import Harness
import Operations

/// The keys of a policy that a plan holds as `Mirroring`.
struct MirroringKeys {
  static let names = [
    "ha-mode", "ha-params", "ha-sync-mode", "ha-promote-on-failure", "ha-promote-on-shutdown",
  ]

  private let policy: QueueSettings

  init(_ policy: QueueSettings) {
    self.policy = policy
  }

  /// The keys of both, merged as RabbitMQ does: the larger number of mirrors wins.
  init(_ policy: QueueSettings, operatorPolicy: QueueSettings) {
    self.policy = QueueSetup(policy: policy, operatorPolicy: operatorPolicy).effectivePolicy(
      on: .assumed)
  }

  private var mode: String? { policy["ha-mode"]?.string }
  private var count: Int64? { policy["ha-params"]?.integer }

  private var nodeNames: [String] {
    guard case .list(let values)? = policy["ha-params"] else { return [] }
    return values.map(\.description).uniqued()
  }

  /// Whether the keys ask for more than one replica.
  var replicates: Bool { mode == "all" || (mode != nil && count ?? Int64(nodeNames.count) > 1) }

  /// Whether `ha-params` is set although `ha-mode` takes none.
  var hasUnusedParameters: Bool { mode == "all" && policy["ha-params"] != nil }

  /// What is wrong with `ha-params` for the `ha-mode`; nil if nothing is.
  var problem: String? {
    if mode == "exactly", count == nil {
      return "ha-mode exactly needs ha-params with a number of replicas"
    }
    if mode == "nodes", nodeNames.isEmpty {
      return "ha-mode nodes needs ha-params with a list of node names"
    }
    return nil
  }

  /// Changes what the keys name. With `ha-mode`, synchronisation is manual by default.
  func apply(to mirroring: inout Mirroring, nodes: Int) {
    if mode == "all" {
      mirroring.replicas = 0
      mirroring.named = []
    } else if let count {
      mirroring.replicas = Int(min(count, Int64(nodes)))
      mirroring.named = []
    } else if !nodeNames.isEmpty {
      let given = nodeNames
      let testNodes = (0..<nodes).map { NodeID(UInt32($0 + 1)) }
      let chosen = testNodes.filter { given.contains($0.description) }
      mirroring.replicas = 0
      mirroring.named = chosen.count == given.count ? chosen : Array(testNodes.prefix(given.count))
    }
    if mode != nil { mirroring.syncMode = .manual }
    if let sync = SyncMode(rawValue: policy["ha-sync-mode"]?.string ?? "") {
      mirroring.syncMode = sync
    }
    if let promotion = Promotion(rawValue: policy["ha-promote-on-failure"]?.string ?? "") {
      mirroring.promoteOnFailure = promotion
    }
    if let promotion = Promotion(rawValue: policy["ha-promote-on-shutdown"]?.string ?? "") {
      mirroring.promoteOnShutdown = promotion
    }
  }
}
