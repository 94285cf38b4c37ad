import CCrypto
import CLibSSH
import Digests

/// A public key or an OpenSSH certificate. Keys are equal if their wire encodings are.
struct PublicKey: Hashable, Sendable {
  /// The wire encoding.
  let blob: [UInt8]
  /// As files write it: `ssh-ed25519`.
  let type: String

  /// For each type of certificate, the type of the certified key and the number of its fields.
  private static let certifiedTypes: [String: (type: String, fields: Int)] = [
    "ssh-ed25519-cert-v01@openssh.com": ("ssh-ed25519", 1),
    "ssh-rsa-cert-v01@openssh.com": ("ssh-rsa", 2),
    "ecdsa-sha2-nistp256-cert-v01@openssh.com": ("ecdsa-sha2-nistp256", 2),
    "ecdsa-sha2-nistp384-cert-v01@openssh.com": ("ecdsa-sha2-nistp384", 2),
    "ecdsa-sha2-nistp521-cert-v01@openssh.com": ("ecdsa-sha2-nistp521", 2),
    "sk-ssh-ed25519-cert-v01@openssh.com": ("sk-ssh-ed25519@openssh.com", 2),
    "sk-ecdsa-sha2-nistp256-cert-v01@openssh.com": ("sk-ecdsa-sha2-nistp256@openssh.com", 3),
  ]

  /// Nil unless `blob` is a type followed by more.
  init?(blob: [UInt8]) {
    var fields = SSHFields(blob[...])
    guard let name = fields.string(), fields.string() != nil else { return nil }
    self.blob = blob
    type = String(decoding: name, as: UTF8.self)
  }

  init?(base64: String) {
    let text = Array(base64.utf8)
    var bytes = [UInt8](repeating: 0, count: text.count + 3)
    let count = Int(EVP_DecodeBlock(&bytes, text, Int32(clamping: text.count)))
    guard count >= 3 else { return nil }
    // libcrypto decodes the padding as zeros.
    let padding = text.suffix(2).filter { $0 == UInt8(ascii: "=") }.count
    self.init(blob: Array(bytes.prefix(count - padding)))
  }

  /// The public half of one of libssh's keys.
  init?(exporting key: ssh_key?) {
    var text: UnsafeMutablePointer<CChar>?
    guard ssh_pki_export_pubkey_base64(key, &text) == SSH_OK, let text else { return nil }
    defer { ssh_string_free_char(text) }
    self.init(base64: String(cString: text))
  }

  /// Reads a public key, a certificate, or the unencrypted part of a private key in OpenSSH's
  /// format.
  init?(file: String) {
    var key: ssh_key?
    guard Library.isReady, ssh_pki_import_pubkey_file(file, &key) == SSH_OK else { return nil }
    defer { ssh_key_free(key) }
    self.init(exporting: key)
  }

  var base64: String { Self.base64(of: blob) }

  /// As `ssh-keygen -l` shows it.
  var fingerprint: String {
    "SHA256:" + Self.base64(of: SHA256Digest.of(plain.blob).bytes).filter { $0 != "=" }
  }

  var isCertificate: Bool { Self.certifiedTypes[type] != nil }

  /// The certified key of a certificate; any other key itself.
  var plain: PublicKey {
    guard let certified = Self.certifiedTypes[type] else { return self }
    var fields = SSHFields(blob[...])
    // The type and a nonce precede the key.
    for _ in 0..<2 { _ = fields.string() }
    var plain = SSHFields.encode(string: Array(certified.type.utf8))
    for _ in 0..<certified.fields { plain += SSHFields.encode(string: fields.string() ?? []) }
    return PublicKey(blob: plain) ?? self
  }

  /// The key for libssh, to be freed; nil if libssh does not know its type.
  func imported() -> ssh_key? {
    var key: ssh_key?
    let result = ssh_pki_import_pubkey_base64(base64, ssh_key_type_from_name(type), &key)
    return result == SSH_OK ? key : nil
  }

  private static func base64(of bytes: [UInt8]) -> String {
    var text = [UInt8](repeating: 0, count: (bytes.count + 2) / 3 * 4 + 1)
    let count = Int(EVP_EncodeBlock(&text, bytes, Int32(clamping: bytes.count)))
    return String(decoding: text.prefix(count), as: UTF8.self)
  }
}
