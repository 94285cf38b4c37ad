/// What a connection wants done, in order.
package enum ServerAction: Sendable {
  /// Send these bytes, then tell `sent`. Large bodies come as they lie in memory, uncopied.
  case send(ArraySlice<UInt8>)
  /// Ask or tell the broker.
  case request(BrokerRequest)
  /// Read nothing more from the client; what was read already may still come.
  case pauseReading
  /// Read again.
  case resumeReading
  /// Close the transport after what was sent; nothing follows.
  case close
}
