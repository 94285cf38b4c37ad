import CLibSSH
import Environment

/// A key that a file of known hosts has for a host.
struct KnownKey: Hashable {
  /// As in the file: `ssh-ed25519`.
  let type: String
  let base64: String
  /// Its SHA-256, as `ssh` shows it.
  let fingerprint: String
  let isRevoked: Bool
  /// For messages: `file:line`.
  let place: String
  let file: String
}

/// The keys that files of known hosts have for one host.
struct KnownHosts {
  /// As the files write the host: `host`, or `[host]:port` unless the port is 22.
  let name: String
  let keys: [KnownKey]

  /// Looks the host up; entries may be hashed.
  init(host: String, port: Int, files: [String]) {
    let name = port == 22 ? host.lowercased() : "[\(host.lowercased())]:\(port)"
    self.name = name
    var keys: [KnownKey] = []
    for file in files {
      let lines = (TextFile.read(file) ?? "").split(
        separator: "\n", omittingEmptySubsequences: false)
      for (index, line) in lines.enumerated() where !line.isEmpty && line.first != "#" {
        keys += Self.key(in: line, of: name, file: file, line: index + 1).map { [$0] } ?? []
      }
    }
    self.keys = keys
  }

  private static func key(
    in text: Substring, of name: String, file: String, line: Int
  ) -> KnownKey? {
    var words = text.split { $0 == " " || $0 == "\t" || $0 == "\r" }.map(String.init)
    let marker = words.first?.hasPrefix("@") == true ? words.removeFirst() : nil
    // Certificates of hosts are not asked for, so their authorities do not matter.
    guard marker == nil || marker == "@revoked", words.count >= 3 else { return nil }
    var entry: UnsafeMutablePointer<ssh_knownhosts_entry>?
    let entryText = words[..<3].joined(separator: " ")
    guard ssh_known_hosts_parse_line(name, entryText, &entry) == SSH_OK, let entry else {
      return nil
    }
    defer { ssh_knownhosts_entry_free(entry) }
    return KnownKey(
      type: words[1], base64: words[2], fingerprint: fingerprint(of: entry.pointee.publickey),
      isRevoked: marker != nil, place: "\(file):\(line)", file: file)
  }

  /// The SHA-256 of a public key as `ssh` shows it.
  static func fingerprint(of key: ssh_key?) -> String {
    var hash: UnsafeMutablePointer<UInt8>?
    var length = 0
    guard ssh_get_publickey_hash(key, SSH_PUBLICKEY_HASH_SHA256, &hash, &length) == SSH_OK,
      let text = ssh_get_fingerprint_hash(SSH_PUBLICKEY_HASH_SHA256, hash, length)
    else { return "unknown" }
    defer {
      ssh_clean_pubkey_hash(&hash)
      ssh_string_free_char(text)
    }
    return String(cString: text)
  }

  /// The algorithms to ask the host for, those of keys that are known first: else a host that has
  /// several keys would show one that nobody has written down.
  var algorithms: String {
    let all = [
      "ssh-ed25519", "ecdsa-sha2-nistp256", "ecdsa-sha2-nistp384", "ecdsa-sha2-nistp521",
      "rsa-sha2-512", "rsa-sha2-256",
    ]
    let known = Set(keys.filter { !$0.isRevoked }.map(\.type))
    let isKnown = { (name: String) in
      known.contains(name.hasPrefix("rsa-") ? "ssh-rsa" : name)
    }
    return (all.filter(isKnown) + all.filter { !isKnown($0) }).joined(separator: ",")
  }
}
