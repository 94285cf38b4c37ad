import Environment
package import Harness
package import YAMLDocuments

extension BrokerConfiguration {
  /// Throws if this holds anything that `NodeFiles` leaves out, or text that would escape its line
  /// or term. A stored plan may have been edited, so it is checked before nodes get it.
  package func checkSafety() throws(DocumentError) {
    for name in plugins {
      guard PluginSelection.isName(name) else { throw Self.refusal("plugins", "invalid name") }
      if let reason = PluginSelection.reason(for: name) {
        throw Self.refusal("plugins.\(name)", reason.rawValue)
      }
    }
    let selection = PluginSelection(names: plugins)
    for setting in settings { try Self.check(setting, rules: ConfRules(plugins: selection)) }
    for setting in advanced { try Self.check(setting, rules: AdvancedRules(plugins: selection)) }
  }

  private static func check(_ setting: ConfSetting, rules: ConfRules) throws(DocumentError) {
    let key = setting.key
    guard ConfFile.isKey(key) else { throw refusal("rabbitmq_conf", "invalid key") }
    let reason: OmissionReason?
    if key.hasBytePrefix(ClusterSettings.nodePrefix) {
      let number = setting.value.removingBytePrefix("n").flatMap { Int($0) } ?? 0
      reason = number > 0 && setting.value == "n\(number)" ? nil : .location
    } else if key == ClusterSettings.recoverKey {
      reason = ClusterSettings.recoveries.contains(setting.value) ? nil : .text
    } else if ClusterSettings.owns(confKey: key) {
      reason = .planned
    } else {
      reason = rules.reason(for: key, value: setting.value)
    }
    if let reason { throw refusal("rabbitmq_conf.\(key)", reason.rawValue) }
  }

  private static func check(
    _ setting: AdvancedSetting, rules: AdvancedRules
  ) throws(DocumentError) {
    let value = try? ErlangParser.parse(NamedText(name: "plan", text: setting.term))
    let entry = AdvancedEntry(
      application: setting.application, key: setting.key, value: value ?? .opaque, file: "plan",
      line: 1)
    let path = "advanced_config.\(entry.name)"
    guard value?.text == setting.term else {
      throw refusal(path, "expected one Erlang term, written as `stoat plan` writes it")
    }
    if ClusterSettings.owns(entry) { throw refusal(path, OmissionReason.planned.rawValue) }
    if let reason = rules.reason(for: entry) { throw refusal(path, reason.rawValue) }
  }

  private static func refusal(_ path: String, _ reason: String) -> DocumentError {
    DocumentError(
      file: "plan", line: nil, path: path,
      problem: "not allowed on test nodes (\(reason)); remove it from the plan")
  }
}
