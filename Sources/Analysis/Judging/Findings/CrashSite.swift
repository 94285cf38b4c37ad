import Operations

extension RunResult {
  /// Where a process of a queue type crashed, such as `rabbit_fifo:apply/3`. Of several sites it is
  /// the alphabetically first, because the order of crashes differs between equal runs.
  func crashSite(of kind: QueueKind) -> String? {
    crashGroups.compactMap { $0.crash.site(in: kind) }.min()
  }
}

extension BrokerCrash {
  /// Exit reasons of processes whose peer was stopped or cut off, as any fault causes them.
  private static let faultReasons: Set<String> = [
    "noproc", "nodedown", "noconnection", "shutdown", "killed", "normal", "timeout",
  ]
  /// Connections, channels and the metadata store, which belong to no queue type.
  private static let sharedModules = [
    "rabbit_channel", "rabbit_reader", "rabbit_writer", "rabbit_khepri", "khepri",
  ]
  private static let quorumModules = ["ra", "rabbit_fifo", "rabbit_quorum_queue"]
  private static let streamModules = ["osiris", "rabbit_stream"]
  private static let mirroringModules = ["gm", "rabbit_mirror_queue"]
  /// Mirrored queues run these too.
  private static let classicModules = [
    "rabbit_amqqueue_process", "rabbit_prequeue", "rabbit_classic_queue", "rabbit_variable_queue",
    "rabbit_priority_queue", "rabbit_queue_consumers", "rabbit_queue_index", "rabbit_msg_store",
  ]

  /// The function that raised the error; nil unless the crash is a defect of this queue type.
  func site(in kind: QueueKind) -> String? {
    guard let site = raisingFunction else { return nil }
    let cause = reason.drop { !$0.isLetter }.prefix { $0.isLetter || $0 == "_" }
    if Self.faultReasons.contains(String(cause)) { return nil }
    let modules = [site, process].map { name in String(name.prefix { $0 != ":" }) }
    func involves(_ families: [String]) -> Bool {
      modules.contains { module in
        families.contains { module == $0 || module.hasPrefix($0 + "_") }
      }
    }
    if involves(Self.sharedModules) { return nil }
    if involves(Self.streamModules) { return kind == .stream ? site : nil }
    if involves(Self.quorumModules) { return kind == .quorum ? site : nil }
    if involves(Self.mirroringModules) { return kind == .mirrored ? site : nil }
    return involves(Self.classicModules) && !kind.usesMajority ? site : nil
  }
}
