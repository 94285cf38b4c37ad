import StoatKit

// The declarations of release 8cb222e7 that 135d704f/KitClient does not use. Do not edit.

private func useTypes() {
  let _: [any (Hashable & Sendable).Type] = [
    FaultTargetOf<QueueKind>.self, OccasionOf<QueueKind>.self, PartitionOf<QueueKind>.self,
    TriggerOf<QueueKind>.self,
  ]
  let _: FaultTargetOf<QueueKind>.Type = FaultTarget.self
  let _: OccasionOf<QueueKind>.Type = Occasion.self
  let _: PartitionOf<QueueKind>.Type = Partition.self
  let _: TriggerOf<QueueKind>.Type = Trigger.self
  require(QueueKind.self)
}

private func require<Kind: QueueKindProtocol>(_: Kind.Type) {}

private func useProperties() {
  _ = \.faultName as KeyPath<FaultStep, String>
  _ = \.isStream as KeyPath<QueueDescription, Bool>
  _ = \.offset as WritableKeyPath<Receipt, Int?>
}
