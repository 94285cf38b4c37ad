import CLibSSL
import Environment

/// How to speak TLS with a server.
package struct TLSSettings: Hashable, Sendable {
  /// A PEM file with the certificates of those who may vouch for the server; nil for whom this
  /// machine trusts.
  package var authorities: String?
  /// A PEM file with our own certificate, if the server asks for one.
  package var certificate: String?
  /// A PEM file with the private key of that.
  package var key: String?
  /// The name that has to stand in the server's certificate; nil for the name by which it is
  /// called.
  package var serverName: String?

  /// Settings.
  package init(
    authorities: String? = nil, certificate: String? = nil, key: String? = nil,
    serverName: String? = nil
  ) {
    self.authorities = authorities
    self.certificate = certificate
    self.key = key
    self.serverName = serverName
  }
}

/// Whom we trust and who we are, for many connections: OpenSSL lets several threads use a context
/// that nobody changes any more.
final class TLSContext: Sendable {
  private let address: UInt
  /// OpenSSL's context.
  var pointer: OpaquePointer? { OpaquePointer(bitPattern: address) }

  /// Throws `unavailable` if a file cannot be read or holds something else.
  init(_ settings: TLSSettings) throws(SystemFailure) {
    guard let context = SSL_CTX_new(TLS_client_method()) else {
      throw SystemFailure(.failed, "cannot create an OpenSSL TLS context: \(Self.lastReason)")
    }
    address = UInt(bitPattern: context)
    stoat_ssl_write_in_parts(context)
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nil)
    if let file = settings.authorities {
      try Self.require(SSL_CTX_load_verify_locations(context, file, nil), "certificates", file)
    } else {
      SSL_CTX_set_default_verify_paths(context)
    }
    if let file = settings.certificate {
      try Self.require(SSL_CTX_use_certificate_chain_file(context, file), "a certificate", file)
      let key = settings.key ?? file
      try Self.require(
        SSL_CTX_use_PrivateKey_file(context, key, SSL_FILETYPE_PEM),
        "the private key of \(file)", key)
    }
  }

  deinit { SSL_CTX_free(pointer) }

  private static func require(
    _ status: Int32, _ what: String, _ file: String
  ) throws(SystemFailure) {
    guard status != 1 else { return }
    throw SystemFailure(.unavailable, "\(file) is not a PEM file with \(what): \(lastReason)")
  }

  /// Why the last call of this thread failed, for people; forgets all others.
  static var lastReason: String {
    var reason = "no reason given"
    while true {
      let code = ERR_get_error()
      if code == 0 { return reason }
      if let text = ERR_reason_error_string(code) { reason = String(cString: text) }
    }
  }
}
