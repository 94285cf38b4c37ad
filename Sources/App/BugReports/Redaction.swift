import Environment
import Glibc
import Requests

/// Removes secrets and the paths of this machine from what a report quotes.
struct Redaction {
  /// Paths below these are the same on every machine.
  private static let systemRoots: Set<Substring> = [
    "bin", "dev", "etc", "lib", "proc", "run", "sbin", "sys", "usr",
  ]
  /// What may stand before an absolute path.
  private static let openers = " \t\"'=,([{<`"

  private static let publicSites = ["https://github.com/rabbitmq/", "https://www.rabbitmq.com/"]

  private let directories: [String]

  /// `directories` are hidden even if they contain spaces.
  init(hiding directories: [String]) {
    self.directories = directories.filter { $0.hasBytePrefix("/") && $0.count > 1 }
      .sorted { $0.count > $1.count }
  }

  /// Where the run was when a node wrote this log. It may have been moved or linked since.
  static func runDirectory(inLog log: String) -> String? {
    let line = log.textLines.first { strstr($0, "home dir") != nil }
    return line?.firstMatch(of: #/home dir +: (/.*)/nodes/n\d+/config/#).map { String($0.1) }
  }

  func apply(to text: String) -> [UInt8] {
    let lines = text.fields(separatedBy: "\n", omittingEmpty: false).map(apply(toLine:))
    var bytes = Array(lines.joined(separator: "\n").utf8)
    SecretMask.apply(to: &bytes)
    return bytes
  }

  /// A URI may contain a password or a private host name.
  private static func hidingAddresses(in line: String) -> String {
    line.fields(separatedBy: " ", omittingEmpty: false).map { word in
      publicSites.contains(where: word.hasBytePrefix) ? word : Passwords.hidden(in: word)
    }.joined(separator: " ")
  }

  private func apply(toLine original: String) -> String {
    var line = original
    // A node logs a digest of its cookie at boot. strstr rules out the other lines much faster.
    if strstr(line, "cookie hash") != nil, let label = line.firstRange(of: "cookie hash") {
      return line[..<label.upperBound] + " hidden"
    }
    guard line.utf8.contains(UInt8(ascii: "/")) else { return line }
    for directory in directories { line.replace(directory, with: "...") }
    var (result, rest) = ("", Self.hidingAddresses(in: line)[...])
    while let slash = rest.firstIndex(of: "/") {
      result += rest[..<slash]
      let path = rest[slash...].prefix { !Self.openers.contains($0) && !")]}>".contains($0) }
      let names = path.split(separator: "/")
      let isLocal =
        result.last.map(Self.openers.contains) != false && names.count > 1
        && !Self.systemRoots.contains(names[0])
      result += isLocal ? ".../" + (names.count > 2 ? names[names.count - 1] : "") : path
      rest = rest[path.endIndex...]
    }
    return result + rest
  }
}
