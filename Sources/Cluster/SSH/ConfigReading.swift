import Environment

/// The built-in reader of SSH configuration files, for machines without OpenSSH's client.
///
/// It evaluates `Host`, `Include` and `Match` (all, final, canonical, host, originalhost, user,
/// localuser). Other criteria are an error only if a supported setting depends on them.
struct ConfigReading {
  /// Whether the lines after a `Host` or `Match` are for the destination.
  private enum Condition {
    case holds
    case fails
    /// It depends on this unsupported criterion.
    case unknown(String)

    /// The condition of a block in a file that was included under `outer`.
    func within(_ outer: Condition) -> Condition {
      if case .holds = self { outer } else { self }
    }
  }

  private let destination: SSHDestination
  private let config: SSHConfig
  private var values = ConfigValues()
  private var wantsFinalPass = false
  private var isFinalPass = false

  private static let deepestInclude = 16
  private static let supported: Set<String> = [
    "hostname", "user", "port", "identityfile", "certificatefile", "identitiesonly",
    "identityagent", "userknownhostsfile", "globalknownhostsfile", "hostkeyalias",
    "revokedhostkeys", "proxyjump", "proxycommand",
  ]

  init(destination: SSHDestination, config: SSHConfig, isDirect: Bool) {
    self.destination = destination
    self.config = config
    if let user = destination.user { values.arguments["user"] = [user] }
    if let port = destination.port { values.arguments["port"] = [String(port)] }
    if isDirect { values.arguments["proxyjump"] = ["none"] }
  }

  /// Reads all files, and once more if they contain `Match final`.
  mutating func resolve() throws(SystemFailure) -> ConfigValues {
    try readFiles()
    values.arguments["hostname"] = [hostName]
    isFinalPass = true
    if wantsFinalPass { try readFiles() }
    return values
  }

  private var hostName: String { values.first("hostname") ?? destination.host }

  private mutating func readFiles() throws(SystemFailure) {
    let personal = config.user.home + "/.ssh"
    if let file = config.file, let text = try config.readFile() {
      try read(text, of: file, root: personal)
      return
    }
    for (root, name) in [(personal, "config"), ("/etc/ssh", "ssh_config")] {
      let path = "\(root)/\(name)"
      try read(TextFile.read(path) ?? "", of: path, root: root)
    }
  }

  /// Reads a file and what it includes; `root` is where relative includes begin.
  private mutating func read(
    _ text: String, of path: String, root: String, under outer: Condition = .holds, depth: Int = 0
  ) throws(SystemFailure) {
    guard depth <= Self.deepestInclude else {
      throw SystemFailure(.unavailable, "\(path): SSH configuration files include each other")
    }
    var condition = outer
    for (index, content) in text.textLines.enumerated() {
      guard let line = ConfigLine(content, place: "\(path):\(index + 1)") else { continue }
      switch line.keyword {
      case "host":
        let name = isFinalPass ? hostName : destination.host
        condition = HostPattern.matches(name, line.arguments) ? outer : .fails
      case "match": condition = match(line).within(outer)
      case "include":
        if case .fails = condition { continue }
        for name in line.arguments.map(config.user.expandingTilde) {
          for file in TextFile.matching(name.hasBytePrefix("/") ? name : "\(root)/\(name)") {
            let included = TextFile.read(file) ?? ""
            try read(included, of: file, root: root, under: condition, depth: depth + 1)
          }
        }
      default: try record(line, condition)
      }
    }
  }

  private mutating func record(_ line: ConfigLine, _ condition: Condition) throws(SystemFailure) {
    let keyword = line.keyword
    let proxies = ["proxyjump", "proxycommand"]
    let rivals = proxies.contains(keyword) ? proxies : [keyword]
    let isSet = rivals.contains { values.arguments[$0] != nil }
    guard !isSet || ConfigValues.cumulative.contains(keyword) else { return }
    switch condition {
    case .holds: break
    case .fails: return
    case .unknown(let criterion):
      guard Self.supported.contains(keyword) else { return }
      throw SystemFailure(
        .unavailable,
        "\(line.place): \(keyword) depends on \"Match \(criterion)\", which only OpenSSH's client "
          + "can evaluate. Install it, or move the setting to a Host block.")
    }
    guard let value = line.arguments.first else {
      guard Self.supported.contains(keyword) else { return }
      throw SystemFailure(.unavailable, "\(line.place): \(keyword) has no value")
    }
    if keyword == "port", SSHDestination.port(value) == nil {
      throw SystemFailure(.unavailable, "\(line.place): invalid port \(value)")
    }
    var arguments = line.arguments
    if keyword == "hostname" {
      arguments = [try ConfigTokens(values, for: destination, config: config).expand(value)]
    }
    values.arguments[keyword, default: []] += arguments
  }

  /// Criteria that fail decide, whatever the others are.
  private mutating func match(_ line: ConfigLine) -> Condition {
    var condition = Condition.holds
    var words = line.arguments[...]
    while let word = words.popFirst() {
      let negated = word.removingBytePrefix("!")
      let criterion = (negated ?? word).lowercased()
      var isMet = true
      if criterion == "final" || criterion == "canonical" {
        if criterion == "final" { wantsFinalPass = true }
        isMet = isFinalPass
      } else if criterion != "all" {
        let argument = words.popFirst() ?? ""
        guard let subject = subject(of: criterion) else {
          condition = .unknown("\(criterion) \(argument)")
          continue
        }
        isMet = HostPattern.matches(subject, argument.fields(separatedBy: ","))
      }
      if isMet == (negated != nil) { return .fails }
    }
    return condition
  }

  private func subject(of criterion: String) -> String? {
    switch criterion {
    case "host": hostName
    case "originalhost": destination.host
    case "user": values.first("user") ?? config.user.name
    case "localuser": config.user.name
    default: nil
    }
  }
}
