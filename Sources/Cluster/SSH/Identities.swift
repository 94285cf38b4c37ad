import Glibc

/// The key files and user certificates for one login.
struct Identities {
  /// A private key file. It may be missing, or be a public key, if ssh-agent holds the key.
  struct File {
    let path: String
    /// Nil if it cannot be read without the passphrase.
    let key: PublicKey?

    init(path: String) {
      self.path = path
      key = PublicKey(file: path) ?? PublicKey(file: path + ".pub")
    }
  }

  /// A key or certificate to offer to the host, and what messages call it.
  struct Offer {
    var name: String
    var key: PublicKey
  }

  /// From the command line, the hosts file and `IdentityFile`.
  let named: [File]
  /// The default files in ~/.ssh that exist and apply.
  let defaults: [File]
  /// From `CertificateFile`.
  let certificates: [Offer]
  /// The values of `CertificateFile` that hold no certificate.
  let invalidCertificates: [String]
  /// `KEY-cert.pub` beside a key file, and certificates that are named as key files.
  private let adjacentCertificates: [Offer]

  private static let defaultNames = [
    "id_ed25519", "id_ecdsa", "id_rsa", "id_ed25519_sk", "id_ecdsa_sk",
  ]

  init(settings: SSHSettings, options: SSHOptions) {
    let user = options.config.user
    var paths: [String] = []
    for path in options.identityFiles.map(user.expandingTilde) + settings.identityFiles {
      if !paths.contains(path) { paths.append(path) }
    }
    let names: [String] = settings.identitiesOnly && !paths.isEmpty ? [] : Self.defaultNames
    let defaultPaths = names.map { "\(user.home)/.ssh/\($0)" }
      .filter { access($0, F_OK) == 0 && !paths.contains($0) }
    named = paths.map { File(path: $0) }
    defaults = defaultPaths.map { File(path: $0) }
    certificates = settings.certificateFiles.compactMap(Self.certificate)
    invalidCertificates = settings.certificateFiles.filter { Self.certificate(at: $0) == nil }
    let candidates: [String] = (paths + defaultPaths).flatMap { [$0, $0 + "-cert.pub"] }
    adjacentCertificates = candidates.compactMap(Self.certificate)
  }

  private static func certificate(at path: String) -> Offer? {
    guard let key = PublicKey(file: path), key.isCertificate else { return nil }
    return Offer(name: path, key: key)
  }

  /// What the private half of `key` can sign for, in the order in which OpenSSH offers it.
  func offers(for key: PublicKey, named name: String) -> [Offer] {
    var offers = certificates.filter { $0.key.plain == key }
    offers.append(Offer(name: name, key: key))
    return offers + adjacentCertificates.filter { $0.key.plain == key }
  }

  /// Whether one of the files is `key` or a certificate for it.
  func contains(_ key: PublicKey) -> Bool {
    var keys: [PublicKey] = (named + defaults).compactMap(\.key)
    keys += (certificates + adjacentCertificates).map(\.key)
    return keys.contains { $0.plain == key.plain }
  }
}
