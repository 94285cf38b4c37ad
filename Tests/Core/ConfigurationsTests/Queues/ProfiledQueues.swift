import Configurations
import Harness
import Operations

/// A classic, a mirrored and a quorum queue on three nodes after a profile was applied.
struct ProfiledQueues {
  let queues: [QueuePlan]
  let omitted: [OmittedSetting]

  init(
    definitions: String? = nil, like: String? = nil, policy: [String] = [],
    arguments: [String] = [], conf: [ConfSetting] = [], load: Duration = .seconds(60),
    workload: (inout [QueuePlan]) -> Void = { _ in }
  ) throws {
    var request = QueueRequest()
    request.definitions = definitions.map { NamedText(name: "export.json", text: $0) }
    request.like = like
    request.policies = policy
    request.arguments = arguments
    request.defaultOperatorPolicies = conf
    var planned = Self.unchanged
    workload(&planned)
    omitted = try QueueProfile(request).apply(to: &planned, nodes: 3, load: load)
    queues = planned
  }

  static var unchanged: [QueuePlan] {
    QueueKind.defaults.enumerated().map { index, kind in
      QueuePlan(
        id: QueueID(UInt32(index)), name: "stoat.kill.\(kind.rawValue)", kind: kind,
        mirroring: Mirroring(replicas: 0, syncMode: .automatic, promoteOnFailure: .always),
        groupSize: 0, required: [])
    }
  }

  var classic: QueuePlan { queues[0] }
  var mirrored: QueuePlan { queues[1] }
  var quorum: QueuePlan { queues[2] }
  var omittedKeys: [String] { omitted.map(\.key) }
  var unsupportedByQuorum: [String] { omitted.filter(\.isUnsupportedByQuorum).map(\.key) }
}

extension QueueSettings {
  /// `key=value` pairs with spaces between them.
  var pairs: String { entries.map { "\($0.key)=\($0.value)" }.joined(separator: " ") }
}
