import CLibSSH
import Environment
import Glibc
import Hosts

/// Tries keys, certificates and a password in turn, and records each result for the error.
struct Authentication {
  private let wire: Wire
  private let settings: SSHSettings
  private let options: SSHOptions
  private let identities: Identities
  private var limit: StepLimit
  /// `~/.ssh/id_rsa (refused)`.
  private var tried: [String] = []
  /// No key is offered twice, because sshd counts attempts (`MaxAuthTries`).
  private var spent: Set<PublicKey> = []

  private static let passphraseAttempts = 3

  init(wire: Wire, settings: SSHSettings, options: SSHOptions, limit: StepLimit) {
    self.wire = wire
    self.settings = settings
    self.options = options
    self.limit = limit
    identities = Identities(settings: settings, options: options)
  }

  /// Throws unless the host lets the user in.
  mutating func logIn() throws(SystemFailure) {
    // The answer lists the methods that the host accepts.
    let first = try answer(to: { [wire] in ssh_userauth_none(wire.session, nil) })
    if first == SSH_AUTH_SUCCESS.rawValue { return }
    var encrypted: [Identities.File] = []
    for file in identities.named { if try tryKey(in: file, encrypted: &encrypted) { return } }
    if try tryAgent() { return }
    // After ssh-agent, which needs no passphrase for the keys that it holds.
    for file in encrypted { if try tryEncryptedKey(in: file) { return } }
    encrypted = []
    for file in identities.defaults { if try tryKey(in: file, encrypted: &encrypted) { return } }
    for file in encrypted { if try tryEncryptedKey(in: file) { return } }
    if try tryPassword() { return }
    throw refusal()
  }

  /// Whether the key in `file` lets the user in; one that needs a passphrase is put off.
  private mutating func tryKey(
    in file: Identities.File, encrypted: inout [Identities.File]
  ) throws(SystemFailure) -> Bool {
    if let key = file.key, key.type.hasPrefix("sk-") {
      if !spent.contains(key) {
        tried.append("\(file.path) (a security key, which works only through ssh-agent)")
      }
      return false
    }
    switch PrivateKey.read(file.path) {
    case .key(let key):
      defer { ssh_key_free(key) }
      return try sign(with: key, from: file.path)
    case .encrypted: encrypted.append(file)
    case .unusable(let reason): tried.append("\(file.path) (\(reason))")
    }
    return false
  }

  private mutating func tryEncryptedKey(in file: Identities.File) throws(SystemFailure) -> Bool {
    guard try wouldAccept(file) else { return false }
    let path = file.path
    guard let ask = options.passphrase else {
      tried.append(
        "\(path) (encrypted, and there is no terminal to ask for its passphrase: load it with "
          + "ssh-add \(path)\(file.key == nil ? " and keep its public key in \(path).pub" : ""))")
      return false
    }
    for _ in 0..<Self.passphraseAttempts {
      let answer = limit.excluding { ask("Passphrase for \(path)") }
      guard let answer else { break }
      guard case .key(let key) = PrivateKey.read(path, passphrase: answer) else { continue }
      defer { ssh_key_free(key) }
      return try sign(with: key, from: path)
    }
    tried.append("\(path) (encrypted, and no correct passphrase was given)")
    return false
  }

  /// Whether the host takes the key or a certificate for it; true if only the passphrase can tell.
  private mutating func wouldAccept(_ file: Identities.File) throws(SystemFailure) -> Bool {
    guard let plain = file.key else { return true }
    for offer in identities.offers(for: plain, named: file.path) where !spent.contains(offer.key) {
      guard let key = offer.key.imported() else { continue }
      defer { ssh_key_free(key) }
      let result = try answer(to: { [wire] in ssh_userauth_try_publickey(wire.session, nil, key) })
      if record(result, of: offer.name, key: offer.key) { return true }
    }
    return false
  }

  /// Logs in with a private key or with one of its certificates.
  private mutating func sign(with key: ssh_key, from path: String) throws(SystemFailure) -> Bool {
    guard let plain = PublicKey(exporting: key) else {
      tried.append("\(path) (unsupported key type)")
      return false
    }
    for offer in identities.offers(for: plain, named: path) where !spent.contains(offer.key) {
      // libssh cannot detach a certificate from a key.
      guard let signer = ssh_key_dup(key) else { continue }
      defer { ssh_key_free(signer) }
      if offer.key.isCertificate {
        let certificate = offer.key.imported()
        defer { ssh_key_free(certificate) }
        guard ssh_pki_copy_cert_to_privkey(certificate, signer) == SSH_OK else { continue }
      }
      let result = try answer(to: { [wire] in ssh_userauth_publickey(wire.session, nil, signer) })
      if record(result, of: offer.name, key: offer.key) { return true }
    }
    return false
  }

  private mutating func tryAgent() throws(SystemFailure) -> Bool {
    guard let path = settings.identityAgent ?? options.agentSocket, !path.isEmpty else {
      return false
    }
    let agent = SSHAgent(path: path, limit: limit)
    guard let held = agent.identities() else {
      if limit.hasPassed { throw timeout(of: agent) }
      tried.append("ssh-agent (not reachable at \(path))")
      return false
    }
    var usable = held.filter { identities.contains($0.key) }
    if !settings.identitiesOnly { usable += held.filter { !identities.contains($0.key) } }
    if usable.isEmpty {
      let reason = held.isEmpty ? "it holds no keys" : "IdentitiesOnly excludes its keys"
      tried.append("ssh-agent (\(reason))")
    }
    for identity in usable {
      let key = identity.key
      let label = identity.comment.isEmpty ? key.fingerprint : identity.comment
      let name = "the \(key.isCertificate ? "certificate" : "key") \(label) in ssh-agent"
      for offer in identities.offers(for: key, named: name) where !spent.contains(offer.key) {
        if try sign(offer, with: key, in: agent) { return true }
      }
    }
    return false
  }

  private mutating func sign(
    _ offer: Identities.Offer, with signer: PublicKey, in agent: SSHAgent
  ) throws(SystemFailure) -> Bool {
    guard let proxy = agent.startProxy(offering: offer.key, signingWith: signer) else {
      throw SystemFailure(.failed, "\(wire.place): cannot use ssh-agent: \(systemMessage())")
    }
    let session = wire.session
    ssh_set_agent_socket(session, proxy)
    defer {
      ssh_set_agent_socket(session, -1)
      close(proxy)
    }
    let result = try answer(to: { ssh_userauth_agent(session, nil) })
    if result != SSH_AUTH_SUCCESS.rawValue, limit.hasPassed { throw timeout(of: agent) }
    guard result != SSH_AUTH_ERROR.rawValue else {
      tried.append("\(offer.name) (ssh-agent refused to sign)")
      return false
    }
    return record(result, of: offer.name, key: offer.key)
  }

  private func timeout(of agent: SSHAgent) -> SystemFailure {
    SystemFailure(
      .timedOut,
      "\(wire.place): ssh-agent at \(agent.path) did not answer within \(limit.written). Is it "
        + "waiting for a confirmation?")
  }

  private mutating func tryPassword() throws(SystemFailure) -> Bool {
    guard let ask = options.password, accepts(SSH_AUTH_METHOD_PASSWORD) else { return false }
    let place = wire.place
    guard let password = limit.excluding({ ask("Password for \(place)") }) else { return false }
    let result = try answer(to: { [wire] in ssh_userauth_password(wire.session, nil, password) })
    return record(result, of: "a password", key: nil)
  }

  /// Whether `result` is a success; anything else is noted for the error.
  private mutating func record(_ result: Int32, of name: String, key: PublicKey?) -> Bool {
    if result == SSH_AUTH_SUCCESS.rawValue { return true }
    if let key { spent.insert(key) }
    let isAccepted = result == SSH_AUTH_PARTIAL.rawValue
    tried.append("\(name) (\(isAccepted ? "accepted, but not enough" : "refused"))")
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
      .failed, "\(wire.place) closed the connection during the login\(sofar): \(wire.lastError)")
  }

  private var sofar: String {
    tried.isEmpty ? "" : " after \(tried.joined(separator: ", "))"
  }

  /// Whether the host's last answer listed `method`.
  func accepts(_ method: UInt32) -> Bool {
    UInt32(bitPattern: ssh_userauth_list(wire.session, nil)) & method != 0
  }

  private func refusal() -> SystemFailure {
    let methods: [(flag: UInt32, name: String)] = [
      (SSH_AUTH_METHOD_PUBLICKEY, "publickey"), (SSH_AUTH_METHOD_PASSWORD, "password"),
      (SSH_AUTH_METHOD_INTERACTIVE, "keyboard-interactive (not supported)"),
      (SSH_AUTH_METHOD_GSSAPI_MIC, "gssapi-with-mic (not supported)"),
      (SSH_AUTH_METHOD_HOSTBASED, "hostbased (not supported)"),
    ]
    let accepted = methods.filter { accepts($0.flag) }.map(\.name).joined(separator: ", ")
    var results = tried
    results += identities.invalidCertificates.map { "\($0) (missing, or not a certificate)" }
    for certificate in identities.certificates where !spent.contains(certificate.key) {
      results.append("\(certificate.name) (its private key is not available)")
    }
    let what =
      results.isEmpty
      ? "nothing: there is no key in \(options.config.user.home)/.ssh and none was specified"
      : results.joined(separator: ", ")
    return SystemFailure(
      .unavailable,
      "\(wire.place) rejected the login of \(settings.user). Tried: \(what). The host accepts: "
        + "\(accepted). Add a public key to ~/.ssh/authorized_keys on the host, or use another key "
        + "or user.")
  }
}
