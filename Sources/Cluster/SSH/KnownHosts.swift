import CLibSSH
import Environment

/// A line of a known_hosts file that applies to a host.
struct KnownKey: Hashable, Sendable {
  enum Marker: String, Sendable {
    case unmarked = ""
    case revoked = "@revoked"
    case authority = "@cert-authority"
  }

  let marker: Marker
  let key: PublicKey
  /// False if the line names the host without its port. As in OpenSSH, such a key can be accepted,
  /// but it does not contradict another one.
  let isExact: Bool
  /// For messages: `file:line`.
  let place: String
  let file: String
}

/// The keys that files of known hosts have for one host.
struct KnownHosts: Sendable {
  /// As the files write the host: its alias, `host`, or `[host]:port` unless the port is 22.
  let name: String
  private let entries: [KnownKey]

  /// Looks the host up; entries may be hashed.
  init(_ settings: SSHSettings, files: [String]) {
    let host = settings.hostKeyAlias ?? settings.hostName.lowercased()
    let port = settings.hostKeyAlias == nil ? settings.port : 22
    let bracketed = "[\(host)]:\(port)"
    let exactNames = port == 22 ? [host, bracketed] : [bracketed]
    var keys: [KnownKey] = []
    for file in files {
      for (index, line) in (TextFile.read(file) ?? "").textLines.enumerated() {
        var words = TextFile.words(of: line)
        let word = words.first?.hasBytePrefix("@") == true ? words.removeFirst() : ""
        guard words.count >= 3, let marker = KnownKey.Marker(rawValue: word) else { continue }
        let isExact = Self.matches(words, exactNames)
        guard isExact || (port != 22 && Self.matches(words, [host])),
          let key = PublicKey(base64: words[2])
        else { continue }
        keys.append(
          KnownKey(
            marker: marker, key: key, isExact: isExact, place: "\(file):\(index + 1)", file: file))
      }
    }
    name = exactNames[0]
    entries = keys
  }

  /// Whether a line of host patterns, key type and key is for one of `names`.
  private static func matches(_ words: [String], _ names: [String]) -> Bool {
    guard words[0].hasBytePrefix("|") else {
      let patterns = words[0].fields(separatedBy: ",")
      let excluded = patterns.compactMap { $0.removingBytePrefix("!") }
      return names.contains { HostPattern.matches($0, patterns) }
        && !names.contains { HostPattern.matches($0, excluded) }
    }
    var entry: UnsafeMutablePointer<ssh_knownhosts_entry>?
    let line = words[..<3].joined(separator: " ")
    guard Library.isReady, ssh_known_hosts_parse_line(names[0], line, &entry) == SSH_OK else {
      return false
    }
    ssh_knownhosts_entry_free(entry)
    return true
  }

  func keys(marked marker: KnownKey.Marker) -> [KnownKey] { entries.filter { $0.marker == marker } }

  /// The unmarked keys for this port, or those without a port if there are none.
  var trusted: [KnownKey] {
    let all = keys(marked: .unmarked)
    let exact = all.filter(\.isExact)
    return exact.isEmpty ? all : exact
  }

  /// The algorithms to ask the host for, those of keys that are known first: else a host that has
  /// several keys would show one that nobody has written down.
  var algorithms: String {
    let all = [
      "ssh-ed25519", "ecdsa-sha2-nistp256", "ecdsa-sha2-nistp384", "ecdsa-sha2-nistp521",
      "rsa-sha2-512", "rsa-sha2-256",
    ]
    let known = Set(trusted.map(\.key.type))
    let isKnown = { (name: String) in
      known.contains(name.hasPrefix("rsa-") ? "ssh-rsa" : name)
    }
    return (all.filter(isKnown) + all.filter { !isKnown($0) }).joined(separator: ",")
  }
}
