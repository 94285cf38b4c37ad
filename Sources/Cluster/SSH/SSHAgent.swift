import Glibc
import Hosts

/// A client of ssh-agent whose every wait ends at `limit`.
///
/// libssh's own client offers all keys of an agent and waits without a deadline. So libssh talks to
/// a proxy instead, which lists one key and forwards the request to sign.
struct SSHAgent: Sendable {
  /// A key or certificate that the agent can sign with.
  struct Identity {
    var key: PublicKey
    var comment: String
  }

  let path: String
  let limit: StepLimit

  private static let requestIdentities: UInt8 = 11
  private static let identitiesAnswer: UInt8 = 12
  private static let signRequest: UInt8 = 13
  /// The limit of OpenSSH's agent.
  private static let longestMessage = 256 << 10

  /// Nil if the agent does not answer.
  func identities() -> [Identity]? {
    guard let answer = ask([Self.requestIdentities]) else { return nil }
    var fields = SSHFields(answer.dropFirst())
    guard answer.first == Self.identitiesAnswer, fields.number() != nil else { return [] }
    var identities: [Identity] = []
    while let blob = fields.string(), let comment = fields.string() {
      guard let key = PublicKey(blob: blob) else { continue }
      identities.append(Identity(key: key, comment: String(decoding: comment, as: UTF8.self)))
    }
    return identities
  }

  /// A socket to a proxy that lists only `offered` and has the agent sign with `signer`; the two
  /// differ for a certificate that the agent does not hold. Closing the socket ends the proxy.
  func startProxy(offering offered: PublicKey, signingWith signer: PublicKey) -> Int32? {
    guard let pair = SocketPair() else { return nil }
    let far = pair.far
    let isStarted = startOwnThread {
      while let request = receive(from: far) {
        guard let reply = answer(to: request, offered, signer), send(reply, to: far) else { break }
      }
      close(far)
    }
    if isStarted { return pair.near }
    close(pair.near)
    close(far)
    return nil
  }

  private func answer(to request: [UInt8], _ offered: PublicKey, _ signer: PublicKey) -> [UInt8]? {
    if request.first == Self.requestIdentities {
      var list: [UInt8] = [Self.identitiesAnswer]
      list += SSHFields.encode(number: 1)
      list += SSHFields.encode(string: offered.blob)
      return list + SSHFields.encode(string: [])
    }
    var fields = SSHFields(request.dropFirst())
    guard request.first == Self.signRequest, fields.string() != nil else { return nil }
    var forwarded: [UInt8] = [Self.signRequest]
    forwarded += SSHFields.encode(string: signer.blob)
    forwarded += fields.rest
    return ask(forwarded)
  }

  private func ask(_ request: [UInt8]) -> [UInt8]? {
    let descriptor = UnixSocket.make(nonBlocking: true)
    guard descriptor >= 0 else { return nil }
    defer { close(descriptor) }
    let status = UnixSocket.withAddress(of: path) { connect(descriptor, $0, $1) }
    guard status == 0, send(request, to: descriptor) else { return nil }
    return receive(from: descriptor)
  }

  private func send(_ message: [UInt8], to descriptor: Int32) -> Bool {
    var unsent = SSHFields.encode(string: message)[...]
    while !unsent.isEmpty, isReady(descriptor, for: Int16(POLLOUT)) {
      let count = unsent.withUnsafeBytes { Socket.send(descriptor, $0) }
      guard count > 0 else { break }
      unsent = unsent.dropFirst(count)
    }
    return unsent.isEmpty
  }

  private func receive(from descriptor: Int32) -> [UInt8]? {
    guard let header = receive(4, from: descriptor) else { return nil }
    var fields = SSHFields(header[...])
    guard let count = fields.number(), count <= Self.longestMessage else { return nil }
    return receive(count, from: descriptor)
  }

  private func receive(_ count: Int, from descriptor: Int32) -> [UInt8]? {
    var bytes: [UInt8] = []
    while bytes.count < count, isReady(descriptor, for: Int16(POLLIN)) {
      var buffer = [UInt8](repeating: 0, count: count - bytes.count)
      let received = buffer.withUnsafeMutableBytes { Socket.receive(descriptor, $0) }
      guard received > 0 else { break }
      bytes += buffer.prefix(received)
    }
    return bytes.count == count ? bytes : nil
  }

  private func isReady(_ descriptor: Int32, for events: Int16) -> Bool {
    var entry = pollfd(fd: descriptor, events: events, revents: 0)
    return poll(&entry, 1, limit.milliseconds) > 0
  }
}
