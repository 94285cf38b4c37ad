import CanonicalJSON
import Environment
package import YAMLDocuments

extension HostInventory {
  /// Reads an inventory; `file` is what errors call it.
  package init(yaml: String, file: String) throws(DocumentError) {
    let document = try YAMLDocument(yaml, file: file, root: "inventory")
    do throws(JSONError) {
      let hosts = try Self.hosts(in: JSONReader(document.value, path: "inventory"))
      if let problem = Self.repetition(in: hosts) {
        throw .field(
          path: "inventory.hosts[\(problem.place)].\(problem.member)", found: problem.text,
          expected: "each host once")
      }
      self.init(hosts: hosts)
    } catch {
      throw DocumentError(error, in: document)
    }
  }

  private static func hosts(in root: JSONReader) throws(JSONError) -> [HostEntry] {
    try root.rejectUnknownMembers(allowed: ["hosts"])
    let list = try root.array("hosts")
    guard (1...mostHosts).contains(list.count) else {
      throw try root.member("hosts").mismatch(expected: "1 to \(mostHosts) hosts")
    }
    return try list.map(HostEntry.init(_:))
  }
}

extension HostEntry {
  /// The members of a host, in the order in which they are usually written.
  static let members = ["name", "ssh", "address", "directory", "identities", "rabbitmq-home"]
  /// How hosts are called.
  static let namePattern = "^[A-Za-z0-9][A-Za-z0-9._-]{0,39}$"
  /// A numeric IPv4 address.
  static let addressPattern = "^(\(byte)\\.){3}\(byte)$"
  private static let byte = "(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])"
  /// An absolute path without spaces or quotes, which shells and brokers might misread.
  static let pathPattern = "^/[A-Za-z0-9._/+@-]{1,200}$"

  fileprivate init(_ host: JSONReader) throws(JSONError) {
    try host.rejectUnknownMembers(allowed: Self.members)
    let ssh = try host.member("ssh")
    guard (try? SSHPlace(ssh.string())) != nil else {
      throw ssh.mismatch(expected: "user@name:port, or a host alias from ~/.ssh/config")
    }
    var identities: [String] = []
    for key in try host.optional("identities")?.array() ?? [] {
      try identities.append(key.string())
    }
    self.init(
      name: try host.member("name").matching(
        Self.isName, "a name of at most 40 letters, digits and ._-"),
      ssh: try ssh.string(),
      address: try host.optional("address")?.matching(Self.isAddress, "a numeric IPv4 address"),
      directory: try host.optional("directory")?.matching(Self.isPath, Self.pathWords),
      identities: identities,
      rabbitmqHome: try host.optional("rabbitmq-home")?.matching(Self.isPath, Self.pathWords))
  }

  private static let pathWords =
    "an absolute path of at most 200 letters, digits and ._/+@-, without .."

  private static func isName(_ text: String) -> Bool {
    (1...40).contains(text.utf8.count) && isPlain(text, besides: "._-")
      && isPlain(text.prefix(1), besides: "")
  }

  /// Whether a text is a numeric IPv4 address.
  package static func isAddress(_ text: String) -> Bool {
    let parts = text.split(separator: ".", omittingEmptySubsequences: false)
    return parts.count == 4
      && parts.allSatisfy { part in UInt8(part).map { String($0) == part } ?? false }
  }

  private static func isPath(_ text: String) -> Bool {
    (2...201).contains(text.utf8.count) && text.hasPrefix("/")
      && isPlain(text, besides: "._/+@-")
      && !text.fields(separatedBy: "/").contains("..")
  }

  private static func isPlain(_ text: some StringProtocol, besides others: String) -> Bool {
    text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || others.contains($0)) }
  }
}

extension JSONReader {
  fileprivate func matching(
    _ isRight: (String) -> Bool, _ expected: String
  ) throws(JSONError) -> String {
    let text = try string()
    guard isRight(text) else { throw mismatch(expected: expected) }
    return text
  }
}
