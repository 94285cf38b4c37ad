/// What a node of the broker is told by whoever runs it.
package enum NodeInput: Sendable {
  /// A client has connected.
  case clientConnected(ClientLink)
  /// A client has sent bytes.
  case clientSent(ClientLink, [UInt8])
  /// The transport has taken so many bytes for a client since it was told last.
  case clientTook(ClientLink, bytes: Int)
  /// A client's connection is gone, and was not closed by the node.
  case clientLost(ClientLink)
  /// There is a connection with another node, on which nothing has passed yet.
  case peerConnected(String)
  /// A message from another node, whole and in order.
  case peerSent(String, [UInt8])
  /// The connection with another node is gone, or silent for too long.
  case peerLost(String)
  /// What became of the journal's files.
  case disk(JournalEvent)
  /// `BrokerNode.nextTick` has come; earlier ones do no harm.
  case tick
  /// Somebody beside the protocol asks, or wants something done; answered once.
  case control(ControlNumber, ControlRequest)
}

/// What a node wants done, in this order.
package enum NodeAction: Sendable {
  /// Send bytes to a client.
  case sendToClient(ClientLink, ArraySlice<UInt8>)
  /// Read nothing more from a client until `resumeClient`.
  case pauseClient(ClientLink)
  /// Read from a client again.
  case resumeClient(ClientLink)
  /// Close a client's connection after what was sent; it is not told as lost.
  case closeClient(ClientLink)
  /// Send a message to another node; it arrives whole and in order, or the connection is lost.
  case sendToPeer(String, [UInt8])
  /// Give the connection with another node up: it is not understood. It is told as lost.
  case closePeer(String)
  /// Do something with the journal's files.
  case disk(JournalAction)
  /// The answer to a control request.
  case answer(ControlNumber, ControlAnswer)
  /// Something that people should read: a node down, a leader elected, a queue without a quorum.
  case log(LogLevel, String)
}

/// One connection of a client, by whoever accepts it; never used again.
package struct ClientLink: Hashable, Sendable {
  /// Counts the connections of a node since it started.
  package var number: UInt64

  /// A connection.
  package init(_ number: UInt64) {
    self.number = number
  }
}

/// One request beside the protocol.
package struct ControlNumber: Hashable, Sendable {
  /// Whatever the asker chose.
  package var number: UInt64

  /// A number.
  package init(_ number: UInt64) {
    self.number = number
  }
}

/// How much a line of the log matters.
package enum LogLevel: String, Hashable, Sendable {
  /// What is usual.
  case info
  /// What may need somebody.
  case warning
  /// What does.
  case error
}
