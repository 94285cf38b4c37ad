import Features
import Program
import Environment

/// Where an installed RabbitMQ came from.
package enum InstallSource: String, CaseIterable, Sendable {
  case debian
  case condaForge = "conda-forge"
  case archive
}

/// A RabbitMQ version and the repositories from which it can be downloaded.
package struct RabbitMQRelease: Hashable, Sendable {
  /// Well-formed, so it is safe in a path, a conda match spec and a command line.
  package let version: String
  /// In order of preference; never empty.
  package let sources: [InstallSource]

  /// The versions that scripts/rabbitmq maps to Debian releases.
  private static let debian = ["3.8.9", "3.10.8", "4.0.5", "4.3.6"]
  private static let condaForge = [
    "3.8.19", "3.9.9", "3.10.5", "3.10.8", "3.12.13", "3.13.7", "4.1.3", "4.2.4", "4.2.5",
  ]

  /// The versions known to be installable, oldest first. conda-forge may have others.
  package static var catalogue: [RabbitMQRelease] {
    Set(debian + condaForge).sorted(by: isOlder).map { version in
      var sources: [InstallSource] = debian.contains(version) ? [.debian] : []
      if condaForge.contains(version) { sources.append(.condaForge) }
      return RabbitMQRelease(version: version, sources: sources)
    }
  }

  /// The release that a user means by `3.13.7`, by the series `3.13`, or by a Debian package
  /// version such as `4.0.5-6`. `source` restricts the choice to one repository.
  package static func resolve(_ text: String, from source: InstallSource?) throws -> Self {
    let offered = catalogue.filter { release in
      source.map { release.sources.contains($0) } ?? true
    }
    if let version = match(text, among: offered.map(\.version)),
      let release = offered.first(where: { $0.version == version })
    {
      return Self(version: version, sources: source.map { [$0] } ?? release.sources)
    }
    if isWellFormed(text) {
      if let upstream = text.cut(atFirst: "-")?.before {
        if debian.contains(upstream), source != .condaForge {
          return Self(version: text, sources: [.debian])
        }
      } else if text == numericPart(of: text), source != .debian {
        return Self(version: text, sources: [.condaForge])
      }
    }
    let place = source.map { " in \($0.rawValue)" } ?? ""
    throw CommandFailure.usage(
      "unknown RabbitMQ version \"\(text)\"\(place); known: "
        + offered.map(\.version).joined(separator: ", ")
        + ". For another version, give the path of its generic-unix archive.")
  }

  /// The version to which a replay upgrades, given the `--upgrade-to` of the original run and the
  /// version that its nodes reported. Only the former distinguishes packages such as `4.0.5-6`, but
  /// a series may have a newer member by now, and a directory is never taken from a stored run.
  package static func replayTarget(requested: String?, recorded: String?) -> String? {
    if let requested, isWellFormed(requested) { return requested }
    return [recorded, requested].compactMap(\.self).first { !$0.contains(byte: "/") }
  }

  /// `text` itself if it is among `versions`, or the newest of them in the series `text`.
  static func match(_ text: String, among versions: [String]) -> String? {
    if versions.contains(text) { return text }
    guard text.fields(separatedBy: ".").count == 2 else { return nil }
    return versions.filter { $0.hasBytePrefix(text + ".") }.max(by: isOlder)
  }

  /// Whether `text` is three numbers, optionally with a suffix such as `-rc.1` or `-6+deb13u2`.
  static func isWellFormed(_ text: String) -> Bool {
    let parts = numericPart(of: text).fields(separatedBy: ".", omittingEmpty: false)
    return text.utf8.count <= 64 && parts.count == 3 && parts.allSatisfy { Int($0) != nil }
      && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || ".+~-".contains($0)) }
  }

  /// Orders versions by their numbers, then by their suffixes.
  package static func isOlder(_ first: String, _ second: String) -> Bool {
    let (left, right) = (BrokerRelease(numbersIn: first), BrokerRelease(numbersIn: second))
    return left == right ? first < second : left < right
  }

  private static func numericPart(of version: String) -> String {
    String(version.prefix(while: { "0123456789.".contains($0) }))
  }
}
