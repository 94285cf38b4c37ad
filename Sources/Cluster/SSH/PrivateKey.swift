import CLibSSH

/// What a file of a private key holds.
enum PrivateKey {
  /// A key, to be freed.
  case key(ssh_key)
  /// It needs a passphrase, or another one.
  case encrypted
  /// Why it is of no use.
  case unusable(String)

  static func read(_ file: String, passphrase: String? = nil) -> PrivateKey {
    var key: ssh_key?
    var wasAsked = false
    // Without a function to ask, OpenSSL would ask at the terminal itself.
    let result = ssh_pki_import_privkey_file(file, passphrase, noPassphrase, &wasAsked, &key)
    if result == SSH_OK, let key { return .key(key) }
    if result == SSH_EOF { return .unusable("missing or unreadable") }
    return wasAsked || passphrase != nil ? .encrypted : .unusable("not a private key")
  }
}

/// Notes that a passphrase is needed, and gives none.
private func noPassphrase(
  _ prompt: UnsafePointer<CChar>?, _ buffer: UnsafeMutablePointer<CChar>?, _ length: Int,
  _ echo: Int32, _ verify: Int32, _ wasAsked: UnsafeMutableRawPointer?
) -> Int32 {
  wasAsked?.assumingMemoryBound(to: Bool.self).pointee = true
  return -1
}
