package import Configurations
import Environment
package import Features
import Harness
package import Scenarios
import YAMLDocuments

/// The files of the command line, as far as they describe the user's queues.
package struct InstallationFiles {
  package static let definitionsLimit = ConfigurationTexts.definitionsLimit

  private var texts: ConfigurationTexts

  package init(_ choice: ConfigurationChoice) throws { texts = try ConfigurationTexts(choice) }

  /// Nil if rabbitmq.conf cannot be read; planning reports why.
  package var nodeFiles: NodeFiles? {
    try? NodeFiles(conf: texts.conf, advanced: nil, plugins: [], nodes: Scenario.usualNodes)
  }

  /// Nil without definitions. `name` replaces that of their file in messages.
  package func inventory(
    named name: String?, fallback: BrokerRelease?, target: BrokerRelease?,
    selection: QueueSelection = QueueSelection()
  )
    throws -> QueueInventory?
  {
    guard var definitions = texts.definitions else { return nil }
    definitions.name = name ?? definitions.name
    let clock = MonotonicClock()
    let nodes = nodeFiles
    var inventory = try ScenarioFile.readable { () throws(DocumentError) in
      try QueueInventory(
        definitions, fallback: fallback, target: target,
        defaults: nodes?.defaultOperatorPolicies ?? [], selection: selection, now: clock.now)
    }
    inventory.defaultQueueType =
      nodes?.configuration.settings.first { $0.key == "default_queue_type" }?.value
    return inventory
  }

  /// The same files with other definitions.
  package func replacingDefinitions(with text: String) -> InstallationFiles {
    var changed = self
    changed.texts.definitions = NamedText(name: "the test definitions", text: text)
    return changed
  }

  /// The queue that `--like` names, if it is a classic queue without mirrors.
  package var unmirroredModel: String? {
    guard texts.choice.like != nil else { return nil }
    var options = PlanOptions()
    try? options.configure(texts)
    return options.unmirroredModel
  }
}
