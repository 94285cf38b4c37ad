/// Deliberate bugs of a channel, to test that Stoat finds them.
package struct PlantedChannelBugs: OptionSet, Hashable, Sendable {
  package let rawValue: UInt8

  package init(rawValue: UInt8) {
    self.rawValue = rawValue
  }

  /// M18: deliveries that were in flight at a cancel follow the `cancel-ok`.
  package static let deliverAfterCancel = Self(rawValue: 1 << 0)
  /// M20: a confirm with `multiple` names the publish after the last one that it stands for.
  package static let confirmBeyondBatch = Self(rawValue: 1 << 1)
}
