import Configurations
import Harness
import YAMLDocuments

extension NodeFiles {
  /// The files a.conf and a.config of a cluster of three.
  static func reading(
    _ conf: String = "", advanced: String? = nil, plugins: [String] = []
  ) throws(DocumentError) -> NodeFiles {
    try NodeFiles(
      conf: [NamedText(name: "a.conf", text: conf)],
      advanced: advanced.map { NamedText(name: "a.config", text: $0) }, plugins: plugins, nodes: 3)
  }

  var keptLines: [String] { configuration.settings.map { "\($0.key)=\($0.value)" } }
  var keptTerms: [String] {
    configuration.advanced.map { "\($0.application).\($0.key)=\($0.term)" }
  }
  var omittedKeys: [String] { configuration.omitted.map(\.key) }
}
