package import Features

/// The settings of a system that Stoat reads back from stored results.
///
/// The raw values are keys of environment.json and results.json, so they never change.
package enum SettingKey: String, Sendable {
  case attachedTo = "attached to"
  case disruptedCluster = "disrupted cluster"
  case metadataStore = "metadata store"
  case upgradedTo = "upgraded to"
  case cutsBetweenNodes = "cuts between nodes"
  case packetDisorder = "disorder of packets between nodes"
  case plantedBugs = "planted bugs"
}

extension Setting {
  package init(_ key: SettingKey, _ value: String) { self.init(key.rawValue, value) }

  package init(_ store: MetadataStore, remark: String? = nil) {
    self.init(.metadataStore, store.rawValue + (remark.map { "; \($0)" } ?? ""))
  }
}
