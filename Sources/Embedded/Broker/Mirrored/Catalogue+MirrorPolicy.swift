import Mirroring

extension Catalogue.Queue {
  /// The `ha-*` keys of its policy. Quorum queues and exclusive queues are never mirrored.
  var mirrorPolicy: MirrorPolicy? {
    guard let definition = policy?.definition, let mode = definition.text("ha-mode"),
      owner == nil, self.type == .classic
    else { return nil }
    var mirroring = MirrorPolicy(mode: .all)
    if mode == "exactly" {
      mirroring.mode = .exactly(Int(clamping: definition.integer("ha-params") ?? 1))
    } else if mode == "nodes" {
      mirroring.mode = .nodes(definition.strings("ha-params") ?? [])
    }
    if definition.text("ha-sync-mode") == "automatic" { mirroring.syncMode = .automatic }
    if let size = definition.integer("ha-sync-batch-size") {
      mirroring.syncBatchSize = Int(clamping: size)
    }
    if definition.text("ha-promote-on-failure") == "when-synced" {
      mirroring.promoteOnFailure = .whenSynced
    }
    if definition.text("ha-promote-on-shutdown") == "always" {
      mirroring.promoteOnShutdown = .always
    }
    return mirroring
  }
}
