import Environment
import Harness
import YAMLDocuments

/// The settings that a plan has its own keys for. A later value replaces an earlier one.
struct ClusterSettings: Sendable {
  private(set) var partitionHandling: PartitionHandling?
  private(set) var netTick: Duration?
  private(set) var groupSize: Int?
  /// The production nodes of `pause_if_all_down`. Only their number leaves this type.
  private var listedNodes: [String] = []
  private var recovery: String?
  /// The line of rabbitmq.conf that set `partitionHandling`.
  private var modeLine: ConfLine?

  static let pausePrefix = "cluster_partition_handling.pause_if_all_down."
  static let recoverKey = pausePrefix + "recover"
  static let nodePrefix = pausePrefix + "nodes."
  static let recoveries = ["ignore", "autoheal"]

  private static let modes = "ignore, pause_minority, autoheal or pause_if_all_down"
  private static let limit = 86_400
  private static let countProblem = "expected a whole number from 1 to \(limit)"

  static func owns(confKey key: String) -> Bool {
    ["cluster_partition_handling", "net_ticktime", "quorum_queue.initial_cluster_size", recoverKey]
      .contains(key) || key.hasBytePrefix(nodePrefix)
  }

  static func owns(_ entry: AdvancedEntry) -> Bool {
    ["rabbit.cluster_partition_handling", "kernel.net_ticktime", "rabbit.quorum_cluster_size"]
      .contains(entry.name)
  }

  /// Whether the files have details of `pause_if_all_down` but choose another mode.
  var hasUnusedDetails: Bool {
    partitionHandling != .pauseIfAllDown && (recovery != nil || !listedNodes.isEmpty)
  }

  /// How many different nodes `pause_if_all_down` lists; 0 in other modes.
  var listedNodeCount: Int { partitionHandling == .pauseIfAllDown ? Set(listedNodes).count : 0 }

  mutating func read(_ line: ConfLine) throws(DocumentError) {
    switch line.key {
    case "cluster_partition_handling":
      guard let mode = PartitionHandling(rawValue: line.value) else {
        throw line.error("expected \(Self.modes)")
      }
      partitionHandling = mode
      modeLine = line
    case Self.recoverKey:
      guard Self.recoveries.contains(line.value) else {
        throw line.error("expected ignore or autoheal")
      }
      recovery = line.value
    case "net_ticktime", "quorum_queue.initial_cluster_size":
      guard store(Int(line.value), isNetTick: line.key == "net_ticktime") else {
        throw line.error(Self.countProblem)
      }
    default: listedNodes.append(line.value)
    }
  }

  /// Throws if rabbitmq.conf chooses `pause_if_all_down` without its details.
  func checkConf() throws(DocumentError) {
    guard let modeLine, partitionHandling == .pauseIfAllDown else { return }
    if listedNodes.isEmpty { throw modeLine.error("missing \(Self.nodePrefix)1") }
    if recovery == nil { throw modeLine.error("missing \(Self.recoverKey)") }
  }

  mutating func read(_ entry: AdvancedEntry) throws(DocumentError) {
    guard entry.key == "cluster_partition_handling" else {
      if store(entry.value.integerValue, isNetTick: entry.key == "net_ticktime") { return }
      throw entry.error(Self.countProblem)
    }
    if let mode = PartitionHandling(rawValue: entry.value.atomName ?? ""), mode != .pauseIfAllDown {
      partitionHandling = mode
      return
    }
    guard case .tuple(let parts) = entry.value, parts.count == 3,
      parts[0].atomName == "pause_if_all_down", case .list(let nodes) = parts[1], !nodes.isEmpty,
      let recover = parts[2].atomName, Self.recoveries.contains(recover)
    else {
      throw entry.error(
        "expected ignore, pause_minority, autoheal or "
          + "{pause_if_all_down, [Node, ...], ignore | autoheal}")
    }
    partitionHandling = .pauseIfAllDown
    listedNodes = nodes.map(\.text)
    recovery = recover
  }

  /// The details of `pause_if_all_down`, with the first test nodes in place of the listed ones.
  func pauseSettings(nodes: Int) -> [ConfSetting] {
    guard partitionHandling == .pauseIfAllDown, let recovery else { return [] }
    let listed = (0..<min(listedNodeCount, max(1, nodes))).map {
      ConfSetting(Self.nodePrefix + String($0 + 1), "n\($0 + 1)")
    }
    return listed + [ConfSetting(Self.recoverKey, recovery)]
  }

  private mutating func store(_ count: Int?, isNetTick: Bool) -> Bool {
    guard let count, (1...Self.limit).contains(count) else { return false }
    if isNetTick { netTick = .seconds(count) } else { groupSize = count }
    return true
  }
}
