import Environment

/// The configuration being read for one destination: the first value of each keyword stays.
struct ConfigReading {
  let destination: SSHDestination
  let user: LocalUser
  var hostName: String?
  var remoteUser: String?
  var port: Int?
  var identityFiles: [String] = []
  var identitiesOnly: Bool?
  var knownHostsFiles: [String]?
  /// What ProxyJump says; `none` as well, which ends the search.
  var jump: String?

  /// Whether the lines after a `Host` or `Match` are for the destination.
  private enum Condition {
    case holds
    case fails
    /// Nobody can say without doing what this line asks for.
    case unknown(String)
  }

  private static let deepestInclude = 16

  init(destination: SSHDestination, user: LocalUser) {
    self.destination = destination
    self.user = user
    remoteUser = destination.user
    port = destination.port
  }

  /// Reads a file and what it includes; `root` is where relative includes begin.
  mutating func read(
    _ path: String, root: String? = nil, depth: Int = 0
  ) throws(SystemFailure) {
    guard depth <= Self.deepestInclude else {
      throw SystemFailure(.failed, "\(path): files of ssh's configuration include each other")
    }
    guard let text = TextFile.read(path) else { return }
    let root = root ?? String(path[..<(path.lastIndex(of: "/") ?? path.startIndex)])
    var condition = Condition.holds
    for (index, line) in text.split(separator: "\n", omittingEmptySubsequences: false).enumerated()
    {
      guard let line = ConfigLine(line, place: "\(path):\(index + 1)") else { continue }
      switch line.keyword {
      case "host":
        let isMeant = HostPattern.matches(destination.host, line.arguments)
        condition = isMeant ? .holds : .fails
      case "match": condition = try match(line)
      case "include":
        for name in try relevant(line, condition) ? line.arguments : [] {
          for file in TextFile.matching(absolute(name, root)) {
            try read(file, root: root, depth: depth + 1)
          }
        }
      default: try take(line, condition)
      }
    }
  }

  private func absolute(_ name: String, _ root: String) -> String {
    if name.hasPrefix("~/") { return user.home + name.dropFirst() }
    return name.hasPrefix("/") ? name : "\(root)/\(name)"
  }

  /// Whether a line that matters here is for the destination.
  private func relevant(
    _ line: ConfigLine, _ condition: Condition
  ) throws(SystemFailure) -> Bool {
    switch condition {
    case .holds: return true
    case .fails: return false
    case .unknown(let criterion):
      throw SystemFailure(
        .failed,
        "\(line.place): whether \(line.keyword) is for \(destination.host) depends on "
          + "\"\(criterion)\", which is not understood here. Give the host a Host block of its own "
          + "above it.")
    }
  }

  private mutating func take(_ line: ConfigLine, _ condition: Condition) throws(SystemFailure) {
    let isNew =
      switch line.keyword {
      case "hostname": hostName == nil
      case "user": remoteUser == nil
      case "port": port == nil
      case "identityfile": true
      case "identitiesonly": identitiesOnly == nil
      case "userknownhostsfile": knownHostsFiles == nil
      case "proxyjump", "proxycommand": jump == nil
      default: false
      }
    guard isNew, try relevant(line, condition) else { return }
    guard let value = line.arguments.first else {
      throw SystemFailure(.failed, "\(line.place): \(line.keyword) has no value")
    }
    switch line.keyword {
    case "hostname": hostName = value
    case "user": remoteUser = value
    case "port":
      port = SSHDestination.port(value)
      if port == nil { throw SystemFailure(.failed, "\(line.place): there is no port \(value)") }
    case "identityfile": if !identityFiles.contains(value) { identityFiles.append(value) }
    case "identitiesonly": identitiesOnly = ["yes", "true"].contains(value.lowercased())
    case "userknownhostsfile": knownHostsFiles = line.arguments
    case "proxyjump": jump = value
    default:
      guard value.lowercased() == "none" else {
        throw SystemFailure(
          .failed,
          "\(line.place): ProxyCommand is not supported for \(destination.host). If it reaches the "
            + "host through another one, write ProxyJump with that host's name instead.")
      }
      jump = "none"
    }
  }

  /// Criteria that fail decide, whatever the others are.
  private func match(_ line: ConfigLine) throws(SystemFailure) -> Condition {
    var unknown: String?
    var words = line.arguments[...]
    while let word = words.popFirst() {
      let isNegated = word.first == "!"
      let criterion = (isNegated ? word.dropFirst() : word[...]).lowercased()
      if criterion == "all" { continue }
      guard let subject = try subject(of: criterion) else {
        if ["canonical", "final"].contains(criterion) {
          unknown = unknown ?? criterion
        } else {
          unknown = unknown ?? "\(criterion) \(words.popFirst() ?? "")"
        }
        continue
      }
      let patterns = (words.popFirst() ?? "").split(separator: ",").map(String.init)
      if HostPattern.matches(subject, patterns) == isNegated { return .fails }
    }
    return unknown.map { .unknown("Match \($0)") } ?? .holds
  }

  private func subject(of criterion: String) throws(SystemFailure) -> String? {
    switch criterion {
    case "host": try currentHostName()
    case "originalhost": destination.host
    case "user": remoteUser ?? user.name
    case "localuser": user.name
    default: nil
    }
  }
}
