package import Operations

/// The connections and channels that the broker closed with one error code.
package struct BrokerClose: Hashable, Sendable {
  /// History digests cover these phrases, so they are part of the format.
  private static let prefixes = [
    "the broker closed the connection: ", "the broker closed the channel: ",
  ]

  /// The AMQP reply code.
  package var code: Int
  package var count: Int
  /// The broker's reply at the first of them.
  package var text: String

  package init(code: Int, count: Int, text: String) {
    self.code = code
    self.count = count
    self.text = text
  }

  /// Whether the broker closed a whole connection, and not only a channel.
  package static func endsConnection(_ loss: SessionLoss) -> Bool {
    loss.words.hasPrefix(prefixes[0])
  }

  /// Nil unless the broker ended the session with an error.
  package init?(_ loss: SessionLoss) {
    guard let prefix = Self.prefixes.first(where: loss.words.hasPrefix) else { return nil }
    let reply = loss.words.dropFirst(prefix.count)
    guard let code = Int(reply.prefix { $0 != " " }), (300..<600).contains(code) else { return nil }
    self.init(code: code, count: 1, text: String(reply))
  }
}
