import Environment
import Harness
import Judging
import Operations
import Sessions
import SystemControl

extension RecordedStage {
  /// Every difference between the system that was tested and the one that the user described.
  var changes: [SetupChange] {
    let plan = stage.plan
    let retries = plan.queues.contains { $0.kind == .quorum && $0.options.deadLettersSurely }
    var changes = description.changes.filter { $0.kind != .deadLetterRetry || retries }
    if !description.isAttached, let netTick = SetupChange(netTickOf: plan.cluster) {
      changes.append(netTick)
    }
    if let size = plan.cluster.distributionBuffer.map({ Readable.count($0.kibibytes) }) {
      changes.append(
        SetupChange(.resources, "set the distribution buffer to \(size) KiB, not 128,000"))
    }
    if plan.hasStreams {
      changes.append(
        SetupChange(
          .streams, "gave streams a replica on every node, and readers a prefetch of at least 100"))
    }
    if plan.application != nil, plan.asRequested.queues.first?.kind == .quorum {
      changes.append(
        SetupChange(.queueType, "declared the application's classic queues as quorum queues"))
    }
    return (changes + [deliveryLimit, leftOut].compactMap(\.self)).ordered
  }

  private var deliveryLimit: SetupChange? {
    guard stage.plan.application == nil, description.name.contains("rabbitmq") else { return nil }
    let defaults = QueueDefaults.suiting(description)
    let raised = stage.plan.queues.compactMap { queue -> Int? in
      guard queue.kind == .quorum, queue.options.arguments["x-delivery-limit"] == nil,
        let limit = defaults.deliveryLimit(of: queue), limit >= DropPolicy.unreachableDeliveryLimit
      else { return nil }
      return limit
    }
    guard let limit = raised.first.map(Readable.count) else { return nil }
    return SetupChange(
      .deliveryLimit,
      defaults.deliveryLimit == nil
        ? "gave quorum queues a delivery limit of \(limit)"
        : "raised the delivery limit of quorum queues from 20 to \(limit)")
  }

  private var leftOut: SetupChange? {
    let keys = stage.plan.cluster.configuration.omitted.map(\.key).uniqued()
    if keys.isEmpty { return nil }
    let more = keys.count > 3 ? [Readable.counted(keys.count - 3, "more setting")] : []
    return SetupChange(.leftOut, "left out " + Readable.list(keys.prefix(3) + more))
  }
}

extension SystemDescription {
  var isAttached: Bool { settings.contains { $0.name == EnvironmentSetting.attachedTo } }
}
