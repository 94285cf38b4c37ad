import YAMLDocuments
import CanonicalJSON
import Environment

/// Finds misspellings of the keys that change a plan. RabbitMQ reports an unknown key of
/// rabbitmq.conf only when it boots, and one of advanced.config never.
enum KeySpelling {
  private static let shared = [
    "cluster_partition_handling", "consumer_timeout", "max_message_size", "channel_max",
  ]
  private static let conf =
    shared + ["net_ticktime", "quorum_queue.initial_cluster_size", ClusterSettings.recoverKey]
  private static let advanced = shared + ["net_ticktime", "quorum_cluster_size"]

  static func warning(about line: ConfLine) -> String? {
    let head = line.key.fields(separatedBy: ".").prefix(2).joined(separator: ".")
    guard !ClusterSettings.owns(confKey: line.key),
      let meant = nearest(to: line.key, among: conf)
        ?? nearest(to: head, among: ["default_policies.operator"]),
      meant != line.key, meant != head
    else { return nil }
    return line.error("unknown key; did you mean \"\(meant)\"?").description
  }

  static func warning(about entry: AdvancedEntry) -> String? {
    guard !entry.application.hasPrefix("rabbitmq_"),
      let key = nearest(to: entry.key, among: advanced)
    else { return nil }
    let meant = (key == "net_ticktime" ? "kernel." : "rabbit.") + key
    return meant == entry.name
      ? nil : entry.error("unknown key; did you mean \"\(meant)\"?").description
  }

  static func nearest(to key: String, among known: [String]) -> String? {
    NearestName.find(key, among: known.filter { abs($0.count - key.count) <= 3 })
  }
}
