import Environment
import Glibc
import Hosts

/// Resolves the configuration of a destination with `ssh -G`, which does not connect.
struct OpenSSHClient {
  let executable: String
  let config: SSHConfig
  let limit: StepLimit

  /// The keywords whose paths are printed on one line, without quotes.
  private static let pathLists: Set<String> = [
    "userknownhostsfile", "globalknownhostsfile", "revokedhostkeys",
  ]

  /// Nil if the program is another vendor's `ssh`.
  func values(
    for destination: SSHDestination, isDirect: Bool
  ) async throws(SystemFailure) -> ConfigValues? {
    let version = try await run(["-V"], for: destination)
    guard version.errors.contains("OpenSSH") else { return nil }
    // `IdentityFile none` keeps the default key files out of the output.
    var arguments = ["-G", "-T", "-o", "IdentityFile=none"]
    if isDirect { arguments += ["-o", "ProxyJump=none"] }
    if let user = destination.user { arguments += ["-l", user] }
    if let port = destination.port { arguments += ["-p", String(port)] }
    let temporary = try normalizedCopy()
    defer { if let temporary { unlink(temporary) } }
    if let file = temporary ?? config.file { arguments += ["-F", file] }
    arguments += ["--", destination.host]
    var result = try await run(arguments, for: destination)
    // A keyword of another OpenSSH version or vendor does not stop the login.
    let unknown = result.errors.textLines.compactMap(Self.unknownKeyword)
    if !result.succeeded, !unknown.isEmpty {
      result = try await run(["-o", "IgnoreUnknown=*"] + arguments, for: destination)
    }
    var values = parse(result.output)
    guard result.succeeded, values.first("hostname") != nil else {
      var reason = result.errors.textLines.joined(separator: "; ")
      if let temporary, let file = config.file { reason = reason.replacing(temporary, with: file) }
      throw SystemFailure(
        .unavailable,
        "\(executable) -G cannot resolve the SSH configuration for \(destination.host) "
          + "(\(result.ending)): \(reason)")
    }
    values.skipped = unknown.map {
      UnsupportedSetting(stage: nil, text: "\($0) (unknown to \(executable))")
    }
    return values
  }

  private func run(
    _ arguments: [String], for destination: SSHDestination
  ) async throws(SystemFailure) -> CommandResult {
    let command = Command(executable, arguments, environment: config.environment)
    let result = try await LocalHost().run(command, timeout: limit.remaining)
    guard result.ending != .timedOut else {
      throw SystemFailure(
        .timedOut,
        "\(executable) -G \(destination.host) did not finish within \(limit.written). Check Match "
          + "exec and CanonicalizeHostname in the SSH configuration.")
    }
    return result
  }

  /// A temporary copy of the chosen file if ssh cannot read the original: a pipe, a descriptor of
  /// this process, or text with a byte order mark.
  private func normalizedCopy() throws(SystemFailure) -> String? {
    guard let file = config.file, let text = try config.readFile() else { return nil }
    let isDescriptor = file.hasBytePrefix("/dev/") || file.hasBytePrefix("/proc/")
    if !isDescriptor, TextFile.isRegular(file), LocalHost().readText(file) == text { return nil }
    var directory = config.environment["TMPDIR"] ?? ""
    if !LocalHost().isDirectory(directory) { directory = "/tmp" }
    let path = "\(directory)/stoat-ssh-\(UInt64.random(in: 0 ... .max))"
    try LocalHost().write(text, to: path, mode: 0o600)
    return path
  }

  private static func unknownKeyword(in message: String) -> String? {
    guard message.contains("Bad configuration option: "),
      let keyword = message.cut(atLast: " ")?.after,
      keyword.allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber) })
    else { return nil }
    return keyword
  }

  private func parse(_ output: String) -> ConfigValues {
    var values = ConfigValues()
    for line in output.textLines {
      guard let parts = line.cut(atFirst: " ") else { continue }
      let keyword = parts.before.lowercased()
      let arguments = Self.pathLists.contains(keyword) ? paths(in: parts.after) : [parts.after]
      values.arguments[keyword, default: []] += arguments
    }
    // Already applied to the host name.
    values.arguments["canonicalizehostname"] = nil
    // Which of these ssh expands before printing depends on its version.
    values.possiblyExpanded = Self.pathLists.union(["identityagent"])
    return values
  }

  /// Splits a list whose paths may contain spaces. A path is the longest run of words that names a
  /// file; if there is none, it extends to the next word that looks like a path.
  private func paths(in list: String) -> [String] {
    func exists(_ path: String) -> Bool { TextFile.isRegular(config.user.expandingTilde(path)) }
    func startsPath(_ word: String) -> Bool {
      word.hasBytePrefix("/") || word.hasBytePrefix("~") || word.hasBytePrefix("%") || exists(word)
    }
    var words = list.fields(separatedBy: " ", omittingEmpty: false)
    var paths: [String] = []
    while !words.isEmpty {
      let runs = words.indices.map { words[...$0].joined(separator: " ") }
      let continuation = words.dropFirst().prefix(while: { !startsPath($0) })
      let last = runs.lastIndex(where: exists) ?? continuation.count
      paths.append(runs[last])
      words.removeFirst(last + 1)
    }
    return paths
  }
}
