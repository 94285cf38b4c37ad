import Harness

/// Which policy keys and queue arguments quorum queues support, in RabbitMQ 3.10 to 4.2.
///
/// A key that Stoat does not know counts as supported, and RabbitMQ decides.
package enum QuorumSupport {
  package static func supports(policyKey: String) -> Bool {
    !policyKey.hasPrefix("ha-") && supports(QueueKey.named(policyKey, in: .policy))
  }

  /// `argument` has its `x-` prefix.
  package static func supports(argument: String) -> Bool {
    supports(QueueKey.named(argument, in: .argument))
  }

  private static func supports(_ key: QueueKey?) -> Bool {
    guard let key else { return true }
    return key.scope == .all || key.scope == .quorum
  }

  /// The entry for a setting that quorum queues do not support; nil if they do.
  static func omission(of entry: QueueSettings.Entry, in place: QueueKey.Place) -> OmittedSetting? {
    let key = QueueKey.named(entry.key, in: place)
    let isPolicy = place == .policy
    var reason = "quorum queues do not support it"
    if key?.name == "overflow", entry.value == .string("reject-publish-dlx") {
      reason = "quorum queues do not support reject-publish-dlx and use drop-head instead"
    } else if isPolicy ? supports(policyKey: entry.key) : supports(argument: entry.key) {
      return nil
    } else if isPolicy, key?.disqualifiesPolicy == true {
      reason += ", and RabbitMQ ignores the whole policy for them because of it"
    }
    return OmittedSetting(
      isPolicy ? .policy : .argument, key: entry.key, reason: reason, isUnsupportedByQuorum: true)
  }
}
