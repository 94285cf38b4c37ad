import CLibSSH
import Environment
import Glibc

/// Logs in with one thing after the other, and remembers for the error what came of each.
struct Authentication {
  let wire: Wire
  let settings: SSHSettings
  let options: SSHOptions
  /// Where the usual keys lie.
  let home: String
  var limit: StepLimit
  /// `~/.ssh/id_rsa (refused)`.
  private var tried: [String] = []
  private var isPartial = false

  private static let passphraseAttempts = 3

  init(wire: Wire, settings: SSHSettings, options: SSHOptions, limit: StepLimit) {
    self.wire = wire
    self.settings = settings
    self.options = options
    self.limit = limit
    home = options.config.user.home
  }

  /// Throws unless the host lets the user in.
  mutating func logIn() throws(SystemFailure) {
    var encrypted: [String] = []
    var seen: Set<String> = []
    for file in options.identityFiles + settings.identityFiles where seen.insert(file).inserted {
      if try tryKey(in: file, encrypted: &encrypted) { return }
    }
    if !settings.identitiesOnly, try tryAgent() { return }
    // After ssh-agent, which may have them open: people are asked only if it has not.
    for file in encrypted { if try tryEncryptedKey(in: file) { return } }
    if !settings.identitiesOnly || seen.isEmpty {
      encrypted = []
      for name in ["id_ed25519", "id_ecdsa", "id_rsa"] {
        let file = "\(home)/.ssh/\(name)"
        guard access(file, F_OK) == 0, seen.insert(file).inserted else { continue }
        if try tryKey(in: file, encrypted: &encrypted) { return }
      }
      for file in encrypted { if try tryEncryptedKey(in: file) { return } }
    }
    if try tryPassword() { return }
    throw try refusal()
  }

  /// Whether the key in `file` lets the user in; one that needs a passphrase is put off.
  private mutating func tryKey(
    in file: String, encrypted: inout [String]
  ) throws(SystemFailure) -> Bool {
    switch PrivateKey.read(file) {
    case .key(let key):
      defer { ssh_key_free(key) }
      return try attempt(file) { [wire] in ssh_userauth_publickey(wire.session, nil, key) }
    case .encrypted: encrypted.append(file)
    case .unusable(let reason): tried.append("\(file) (\(reason))")
    }
    return false
  }

  private mutating func tryEncryptedKey(in file: String) throws(SystemFailure) -> Bool {
    guard try wouldAccept(file) else { return false }
    guard let ask = options.passphrase else {
      tried.append(
        "\(file) (encrypted, and there is no terminal to ask for its passphrase: load it with "
          + "ssh-add \(file))")
      return false
    }
    for _ in 0..<Self.passphraseAttempts {
      let answer = limit.excluding { ask("Passphrase for \(file)") }
      guard let answer else { break }
      guard case .key(let key) = PrivateKey.read(file, passphrase: answer) else { continue }
      defer { ssh_key_free(key) }
      return try attempt(file) { [wire] in ssh_userauth_publickey(wire.session, nil, key) }
    }
    tried.append("\(file) (encrypted, and no right passphrase was given)")
    return false
  }

  /// Whether the host takes the key, as far as its public half can be read without a passphrase.
  private mutating func wouldAccept(_ file: String) throws(SystemFailure) -> Bool {
    var key: ssh_key?
    guard
      ssh_pki_import_pubkey_file(file, &key) == SSH_OK
        || ssh_pki_import_pubkey_file(file + ".pub", &key) == SSH_OK
    else { return true }
    defer { ssh_key_free(key) }
    let answer = try answer(to: { [wire] in ssh_userauth_try_publickey(wire.session, nil, key) })
    if answer != SSH_AUTH_SUCCESS.rawValue { tried.append("\(file) (refused)") }
    return answer == SSH_AUTH_SUCCESS.rawValue
  }

  private mutating func tryAgent() throws(SystemFailure) -> Bool {
    guard let path = options.agentSocket, !path.isEmpty else { return false }
    guard let agent = AgentSocket(path: path, limit: limit) else {
      tried.append("ssh-agent (nobody answers at \(path))")
      return false
    }
    defer { agent.endWatch() }
    ssh_set_agent_socket(wire.session, agent.descriptor)
    let isIn = try attempt("the keys of ssh-agent") { [wire] in
      ssh_userauth_agent(wire.session, nil)
    }
    if !isIn && limit.hasPassed {
      throw SystemFailure(
        .timedOut,
        "\(wire.place): ssh-agent at \(path) did not answer within \(limit.written). Does it wait "
          + "for somebody to confirm?")
    }
    return isIn
  }

  private mutating func tryPassword() throws(SystemFailure) -> Bool {
    guard let ask = options.password, accepts(SSH_AUTH_METHOD_PASSWORD) else { return false }
    let place = wire.place
    guard let answer = limit.excluding({ ask("Password for \(place)") }) else { return false }
    return try attempt("a password") { [wire] in
      ssh_userauth_password(wire.session, nil, answer)
    }
  }

  private mutating func attempt(
    _ what: String, _ call: () -> Int32
  ) throws(SystemFailure) -> Bool {
    let answer = try answer(to: call)
    if answer == SSH_AUTH_SUCCESS.rawValue { return true }
    isPartial = isPartial || answer == SSH_AUTH_PARTIAL.rawValue
    let isAccepted = answer == SSH_AUTH_PARTIAL.rawValue
    tried.append("\(what) (\(isAccepted ? "accepted, but not enough" : "refused"))")
    return false
  }

  private func answer(to call: () -> Int32) throws(SystemFailure) -> Int32 {
    let answer = try wire.repeating(
      until: limit, while: SSH_AUTH_AGAIN.rawValue,
      { "the host did not answer the login\(sofar)" }, call)
    guard answer == SSH_AUTH_ERROR.rawValue, ssh_is_connected(wire.session) == 0 else {
      return answer
    }
    throw SystemFailure(
      .failed, "\(wire.place) ended the connection during the login\(sofar): \(wire.lastError)")
  }

  private var sofar: String {
    tried.isEmpty ? "" : " after \(tried.joined(separator: ", "))"
  }

  private func accepts(_ method: UInt32) -> Bool {
    let methods = UInt32(bitPattern: ssh_userauth_list(wire.session, nil))
    // Zero before the first attempt: nobody has been told yet.
    return methods == 0 || methods & method != 0
  }

  private mutating func refusal() throws(SystemFailure) -> SystemFailure {
    if ssh_userauth_list(wire.session, nil) == 0 {
      _ = try answer(to: { [wire] in ssh_userauth_none(wire.session, nil) })
    }
    let names = [
      (SSH_AUTH_METHOD_PUBLICKEY, "publickey"), (SSH_AUTH_METHOD_PASSWORD, "password"),
      (SSH_AUTH_METHOD_INTERACTIVE, "keyboard-interactive"),
      (SSH_AUTH_METHOD_GSSAPI_MIC, "gssapi-with-mic"), (SSH_AUTH_METHOD_HOSTBASED, "hostbased"),
    ]
    let accepted = names.filter { accepts($0.0) }.map(\.1).joined(separator: ", ")
    let what =
      tried.isEmpty
      ? "nothing, since there is no key in \(home)/.ssh and none was named"
      : tried.joined(separator: ", ")
    return SystemFailure(
      .unavailable,
      "\(wire.place) did not let \(settings.user) in. Tried: \(what). The host accepts: "
        + "\(accepted). Put a public key into ~/.ssh/authorized_keys there, or name another key or "
        + "user.")
  }
}
