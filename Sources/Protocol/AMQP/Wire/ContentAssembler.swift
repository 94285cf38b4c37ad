/// A method with its properties and its whole body.
package struct Content: Hashable, Sendable {
  /// The method that announced the content: publish, deliver, return or get-ok.
  package var method: BasicMethod
  /// The properties.
  package var properties: BasicProperties
  /// The body.
  package var body: [UInt8]

  /// A content.
  package init(method: BasicMethod, properties: BasicProperties, body: [UInt8]) {
    self.method = method
    self.properties = properties
    self.body = body
  }
}

/// Puts the contents of one channel together from method, header and body frames.
package struct ContentAssembler: Sendable {
  /// The largest body to accept, as in RabbitMQ: 128 MiB.
  package static let maximumBodySize: UInt64 = 128 << 20
  /// How many times what has come is reserved for a body on the word of its header.
  private static let trustedExpansion = 8

  /// The type of the next frame.
  package enum Expectation: Sendable {
    /// Any method.
    case method
    /// The header of the content that a method announced.
    case header
    /// A piece of the body.
    case body
  }

  /// What has to come next.
  package private(set) var expectation = Expectation.method
  /// What has come of the content; changed in place, for it is large.
  private var content: Content?
  private var missing = 0

  /// An assembler that waits for a method.
  package init() {}

  /// Whether no content is half received.
  package var isIdle: Bool { expectation == .method }

  /// Starts the content that `method` announces; throws while another one is incomplete.
  package mutating func begin(_ method: BasicMethod) throws(WireError) {
    guard isIdle else { throw .unexpectedFrame("a method inside a content") }
    content = Content(method: method, properties: BasicProperties(), body: [])
    expectation = .header
  }

  /// Takes the header; gives the content back if its body is empty.
  package mutating func receive(_ header: ContentHeader) throws(WireError) -> Content? {
    guard expectation == .header else {
      throw .unexpectedFrame("a content header that no method announced")
    }
    guard header.bodySize <= Self.maximumBodySize else { throw .contentTooLarge(header.bodySize) }
    content?.properties = header.properties
    missing = Int(header.bodySize)
    expectation = .body
    return missing == 0 ? end() : nil
  }

  /// Takes a piece of the body; gives the content back once it is whole.
  package mutating func receive(_ piece: [UInt8]) throws(WireError) -> Content? {
    guard expectation == .body else { throw .unexpectedFrame("a content body without a header") }
    guard piece.count <= missing else {
      _ = end()
      throw .unexpectedFrame("a body beyond its declared size")
    }
    if content?.body.isEmpty == true {
      content?.body = piece
      if piece.count < missing {
        content?.body.reserveCapacity(min(missing, piece.count * Self.trustedExpansion))
      }
    } else {
      content?.body.append(contentsOf: piece)
    }
    missing -= piece.count
    return missing == 0 ? end() : nil
  }

  private mutating func end() -> Content? {
    expectation = .method
    return content.take()
  }
}
