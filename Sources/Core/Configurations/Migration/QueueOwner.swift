import Environment

/// Who declares a queue, as far as its name tells.
enum QueueOwner: Hashable {
  case client, server, plugin

  private static let pluginPrefixes = ["mqtt-subscription-", "mqtt-will-", "stomp-subscription-"]

  init(ofName name: String) {
    if name.hasBytePrefix("amq.") {
      self = .server
    } else {
      self = Self.pluginPrefixes.contains(where: name.hasBytePrefix) ? .plugin : .client
    }
  }
}
