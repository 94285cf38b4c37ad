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
    sorted(Array(Set(debian + condaForge)), installedAt: { _ in 0 }).map { version in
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
      // Debian keeps one version per release, so conda-forge is always the fallback.
      let sources = release.sources.filter { $0 != .condaForge } + [.condaForge]
      return Self(version: version, sources: source.map { [$0] } ?? sources)
    }
    if isWellFormed(text) {
      if let upstream = text.cut(atFirst: "-")?.before {
        if debian.contains(upstream), source != .condaForge {
          return Self(version: text, sources: [.debian])
        }
      } else if text == numericPart(of: text), source != .debian || isInDebianSeries(text) {
        return Self(version: text, sources: [source ?? .condaForge])
      }
    }
    let place = source.map { " in \($0.rawValue)" } ?? ""
    throw CommandFailure.usage(
      "unknown RabbitMQ version \"\(text)\"\(place); known: "
        + offered.map(\.version).joined(separator: ", ")
        + ". For another version, give the path or URL of its generic-unix archive.")
  }

  /// The version to which a replay upgrades, given the `--upgrade-to` of the original run and the
  /// version that its nodes reported. Only the former distinguishes packages such as `4.0.5-6`, but
  /// a series may have a newer member by now, and a directory is never taken from a stored run.
  package static func replayTarget(requested: String?, recorded: String?) -> String? {
    if let requested, isWellFormed(requested) { return requested }
    return [recorded, requested].compactMap(\.self).first { !$0.contains(byte: "/") }
  }

  /// `text` itself if it is among `versions`, or the last of them in the series `text`.
  static func match(_ text: String, among versions: [String]) -> String? {
    if versions.contains(text) { return text }
    guard text.fields(separatedBy: ".").count == 2 else { return nil }
    return versions.last { $0.hasBytePrefix(text + ".") }
  }

  /// Whether `text` is three numbers, optionally with a suffix such as `-rc.1` or `-6+deb13u2`.
  static func isWellFormed(_ text: String) -> Bool {
    let parts = numericPart(of: text).fields(separatedBy: ".", omittingEmpty: false)
    return text.utf8.count <= 64 && parts.count == 3 && parts.allSatisfy { Int($0) != nil }
      && text.allSatisfy { $0.isASCII && ($0.isLetter || $0.isNumber || ".+~-".contains($0)) }
  }

  /// Oldest first. Unreleased builds precede the release with the same numbers. Their suffixes may
  /// be commit hashes, so they are in the order of their installation.
  static func sorted(_ versions: [String], installedAt: (String) -> Int) -> [String] {
    versions.map { version in
      (
        BrokerRelease(numbersIn: version), isUnreleased(version) ? installedAt(version) : .max,
        version
      )
    }.sorted { $0 < $1 }.map(\.2)
  }

  /// True for `4.4.0-alpha.1b7c90aa`, and false for `4.0.5` and Debian's `4.0.5-6`.
  private static func isUnreleased(_ version: String) -> Bool {
    let suffix = version.dropFirst(numericPart(of: version).count)
    let isDebianRevision = suffix.first == "-" && suffix.dropFirst().first?.isNumber == true
    return !suffix.isEmpty && !isDebianRevision
  }

  /// Whether a Debian release may have moved on to this version.
  private static func isInDebianSeries(_ version: String) -> Bool {
    let series = BrokerRelease(numbersIn: version).series
    return debian.contains { BrokerRelease(numbersIn: $0).series == series }
  }

  private static func numericPart(of version: String) -> String {
    String(version.prefix(while: { "0123456789.".contains($0) }))
  }
}
