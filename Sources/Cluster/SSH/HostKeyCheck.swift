import CLibSSH
import Environment

/// Whether the host is the one that it was before.
struct HostKeyCheck {
  let known: KnownHosts
  let settings: SSHSettings
  let acceptsNew: Bool
  /// Where a new key is written.
  let file: String

  /// Throws unless the key that the host has shown is known, or new and accepted.
  func check(_ wire: Wire) throws(SystemFailure) {
    var key: ssh_key?
    var text: UnsafeMutablePointer<CChar>?
    guard ssh_get_server_publickey(wire.session, &key) == SSH_OK else {
      throw SystemFailure(.failed, "\(wire.place) has shown no host key: \(wire.lastError)")
    }
    defer { ssh_key_free(key) }
    guard ssh_pki_export_pubkey_base64(key, &text) == SSH_OK, let text else {
      throw SystemFailure(.failed, "\(wire.place) has a host key that cannot be read")
    }
    defer { ssh_string_free_char(text) }
    try check(
      type: String(cString: ssh_key_type_to_char(ssh_key_type(key))),
      base64: String(cString: text), fingerprint: KnownHosts.fingerprint(of: key))
  }

  func check(type: String, base64: String, fingerprint: String) throws(SystemFailure) {
    let same = known.keys.filter { $0.base64 == base64 }
    if let revoked = same.first(where: \.isRevoked) {
      throw SystemFailure(
        .failed,
        "\(settings.place) has shown the host key \(fingerprint), which \(revoked.place) calls "
          + "revoked. Do not log in there before its keys have been made again.")
    }
    guard same.isEmpty else { return }
    let others = known.keys.filter { !$0.isRevoked }
    if let old = others.first(where: { $0.type == type }) ?? others.first {
      throw changed(type: type, fingerprint: fingerprint, old: old)
    }
    guard acceptsNew else { throw unknown(type: type, fingerprint: fingerprint) }
    if let reason = TextFile.append("\(known.name) \(type) \(base64)", to: file) {
      throw SystemFailure(
        .failed, "the new host key of \(settings.place) could not be written to \(file): \(reason)")
    }
  }

  private func unknown(type: String, fingerprint: String) -> SystemFailure {
    let port = settings.port == 22 ? "" : "-p \(settings.port) "
    return SystemFailure(
      .unavailable,
      "\(settings.place) is not known yet: \(file) has no key of it. It has shown the \(type) key "
        + "\(fingerprint). If that is right (ssh-keygen -lf /etc/ssh/ssh_host_*_key.pub there "
        + "shows it), accept it: log in once with "
        + "ssh \(port)\(settings.user)@\(settings.hostName), or use --accept-new-host-keys.")
  }

  private func changed(type: String, fingerprint: String, old: KnownKey) -> SystemFailure {
    SystemFailure(
      .failed,
      "the host key of \(settings.place) has CHANGED. It has shown the \(type) key \(fingerprint), "
        + "but \(old.place) has the \(old.type) key \(old.fingerprint). Either the host was "
        + "installed again, or somebody else answers in its place; a changed key is never accepted."
        + " If you know why, forget the old one: ssh-keygen -R '\(known.name)' -f \(old.file)")
  }
}
