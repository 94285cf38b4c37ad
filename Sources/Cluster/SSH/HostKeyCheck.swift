import Environment

/// Whether the host is the one that it was before.
struct HostKeyCheck: Sendable {
  let known: KnownHosts
  private let settings: SSHSettings
  private let options: SSHOptions
  /// Where a new key is written; nil with `UserKnownHostsFile none`.
  private let file: String?

  init(settings: SSHSettings, options: SSHOptions) {
    self.settings = settings
    self.options = options
    let configured = settings.knownHostsFiles + settings.globalKnownHostsFiles
    known = KnownHosts(settings, files: options.knownHostsFiles ?? configured)
    file = (options.knownHostsFiles ?? settings.knownHostsFiles).first
  }

  /// Throws unless `key` is not revoked, and is known or new and accepted.
  func check(_ key: PublicKey, limit: StepLimit) async throws(SystemFailure) {
    for path in settings.revokedHostKeyFiles {
      let list = RevocationList(path: path, config: options.config)
      if try await list.contains(key, limit: limit) {
        throw revoked(key, by: "RevokedHostKeys \(path)")
      }
    }
    if let entry = known.keys(marked: .revoked).first(where: { $0.key.plain == key }) {
      throw revoked(key, by: entry.place)
    }
    let trusted = known.trusted
    if trusted.contains(where: { $0.key == key }) { return }
    let others = trusted.filter(\.isExact)
    if let old = others.first(where: { $0.key.type == key.type }) ?? others.first {
      throw changed(key, old: old)
    }
    guard options.acceptNewHostKeys else { throw unknown(key) }
    if let file, let reason = TextFile.append("\(known.name) \(key.type) \(key.base64)", to: file) {
      throw SystemFailure(
        .unavailable,
        "the new host key of \(settings.place) could not be written to \(file): \(reason)")
    }
  }

  private func revoked(_ key: PublicKey, by source: String) -> SystemFailure {
    SystemFailure(
      .unavailable,
      "the host key \(key.fingerprint) of \(settings.place) is revoked by \(source). Do not log in "
        + "there until the host has new keys.")
  }

  /// Empty unless known_hosts has a certificate authority for the host.
  private var authorityNote: String {
    guard let authority = known.keys(marked: .authority).first else { return "" }
    return " The @cert-authority at \(authority.place) was ignored, because libssh does not "
      + "support host certificates."
  }

  private func unknown(_ key: PublicKey) -> SystemFailure {
    let port = settings.port == 22 ? "" : "-p \(settings.port) "
    // With an authority, ssh would accept the certificate and record nothing.
    let remedy =
      authorityNote.isEmpty && settings.hostKeyAlias == nil
      ? "log in once with ssh \(port)\(settings.user)@\(settings.hostName)"
      : "add it to known_hosts under the name \(known.name)"
    return SystemFailure(
      .unavailable,
      "\(settings.place) is not known yet: \(file ?? "known_hosts") has no key for "
        + "it.\(authorityNote) It presented the \(key.type) key \(key.fingerprint). If that is "
        + "correct (check with ssh-keygen -lf /etc/ssh/ssh_host_*_key.pub on the host), accept it: "
        + "\(remedy), or use --accept-new-host-keys.")
  }

  private func changed(_ key: PublicKey, old: KnownKey) -> SystemFailure {
    SystemFailure(
      .unavailable,
      "the host key of \(settings.place) has CHANGED. It presented the \(key.type) key "
        + "\(key.fingerprint), but \(old.place) has the \(old.key.type) key "
        + "\(old.key.fingerprint).\(authorityNote) Either the host was reinstalled, or another "
        + "machine is impersonating it; a changed key is never accepted. If the change is "
        + "expected, remove the old key: ssh-keygen -R '\(known.name)' -f \(old.file)")
  }
}
