/// The members of an archive so far. It validates names as bytes, as the kernel reads them, and
/// enforces the limits.
struct MemberTree {
  private enum Kind {
    case file, directory
    /// A directory that has only occurred in the path of another member.
    case parent
  }

  private static let componentBytes = 255
  private static let slash = UInt8(ascii: "/")
  private static let dot = UInt8(ascii: ".")

  private let limits: TarArchive.Limits
  /// Keyed by bytes: Strings with different bytes can be equal. The empty path is the root.
  private var kinds: [[UInt8]: Kind] = [[]: .parent]
  private var totalBytes = 0

  init(limits: TarArchive.Limits) {
    self.limits = limits
  }

  /// Adds a member and returns what has to be created for it, parents first.
  mutating func add(
    _ name: [UInt8], isDirectory: Bool, size: Int
  ) throws(TarArchive.Fault) -> [TarArchive.Member] {
    let shown = Self.shown(name)
    let components = try self.components(of: name, isDirectory: isDirectory)
    guard size <= limits.memberBytes else {
      throw .tooLarge("\(Self.text(bytes: limits.memberBytes)) per file: \"\(shown)\"")
    }
    totalBytes += size
    guard totalBytes <= limits.totalBytes else {
      throw .tooLarge("\(Self.text(bytes: limits.totalBytes)) in total")
    }
    var created: [TarArchive.Member] = []
    var path: [UInt8] = []
    for (index, component) in components.enumerated() {
      guard kinds[path] != .file else { throw .invalidName(shown, reason: "is inside a file") }
      if index > 0 { path.append(Self.slash) }
      path.append(contentsOf: component)
      guard kinds[path] == nil else { continue }
      let isFile = !isDirectory && index == components.count - 1
      kinds[path] = .parent
      created.append(
        TarArchive.Member(path: String(decoding: path, as: UTF8.self), isDirectory: !isFile))
    }
    guard !created.isEmpty || (isDirectory && kinds[path] == .parent) else {
      throw .duplicate(shown)
    }
    kinds[path] = isDirectory ? .directory : .file
    guard kinds.count - 1 <= limits.members else { throw .tooLarge("\(limits.members) members") }
    return created
  }

  /// The start of a name, for messages.
  static func shown(_ name: [UInt8]) -> String {
    String(decoding: name.prefix(200), as: UTF8.self) + (name.count > 200 ? "…" : "")
  }

  /// Accepts a leading `./`, as `tar -C DIRECTORY .` writes it, and a directory's trailing slash.
  private func components(
    of name: [UInt8], isDirectory: Bool
  ) throws(TarArchive.Fault) -> [[UInt8]] {
    let shown = Self.shown(name)
    guard name.count <= limits.nameBytes else {
      throw .tooLarge("\(limits.nameBytes) bytes per name: \"\(shown)\"")
    }
    guard String(validating: name, as: UTF8.self) != nil,
      name.allSatisfy({ $0 >= 0x20 && $0 != 0x7F })
    else { throw .invalidName(shown, reason: "has a control character or is not UTF-8") }
    guard let first = name.first else { throw .invalidName(shown, reason: "is empty") }
    guard first != Self.slash else { throw .invalidName(shown, reason: "is an absolute path") }
    var components = name.split(separator: Self.slash, omittingEmptySubsequences: false)
      .map { [UInt8]($0) }
    if isDirectory, name.last == Self.slash { components.removeLast() }
    if components[0] == [Self.dot], isDirectory || components.count > 1 { components.removeFirst() }
    for component in components {
      if component.count <= 2, component.allSatisfy({ $0 == Self.dot }) {
        throw .invalidName(shown, reason: "has an empty, \".\" or \"..\" component")
      }
      guard component.count <= Self.componentBytes else {
        throw .tooLarge("\(Self.componentBytes) bytes per component of a name: \"\(shown)\"")
      }
    }
    return components
  }

  private static func text(bytes: Int) -> String {
    bytes > 0 && bytes % (1 << 30) == 0 ? "\(bytes >> 30) GiB" : "\(bytes) bytes"
  }
}
