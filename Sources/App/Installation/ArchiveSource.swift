import Environment
import Hosts
import Program
import Store

/// A generic-unix archive in a file or at a URL, and the checksum that it must have.
package struct ArchiveSource: Sendable {
  private static let maxDownloadBytes = 1 << 30
  /// How curl ends for --max-filesize.
  private static let refusedAsTooLarge = CommandResult.Ending.exited(63)

  private let location: String
  private let expectedChecksum: String?

  /// Throws a usage error unless `location` is a file, or an HTTP URL with a checksum.
  package init(_ location: String, sha256: String?) throws {
    self.location = location
    expectedChecksum = try sha256.map(Self.checksum)
    if let scheme {
      guard ["http", "https"].contains(scheme) else {
        throw CommandFailure.usage("cannot download \(name): use an https or http URL, or a path")
      }
      guard sha256 != nil else {
        throw CommandFailure.usage("a download needs the archive's checksum: add --sha256 HEX")
      }
    } else if !Paths.isFile(location) {
      throw CommandFailure.usage(
        Paths.isDirectory(location)
          ? "\(location) is a directory, not an archive: use it with --rabbitmq-home \(location)"
          : "cannot read \(location): no such file")
    }
  }

  /// For messages. It omits a URL's login and query, which may hold secrets.
  var name: String {
    guard let scheme else { return location }
    let rest = String(location.dropFirst("\(scheme)://".count).prefix { $0 != "?" })
    return "\(scheme)://\(rest.cut(atLast: "@")?.after ?? rest)"
  }

  /// Downloads the archive if necessary, and verifies it.
  func fetch(in session: InstallSession) async throws -> (path: String, checksum: String) {
    let path = scheme == nil ? Paths.absolute(location) : try await download(in: session)
    guard let checksum = try? FileDigest.text(of: path) else {
      throw CommandFailure(ExitStatus.corrupt, "cannot read \(name): check its permissions")
    }
    if let expectedChecksum, checksum != expectedChecksum {
      throw CommandFailure(
        ExitStatus.corrupt,
        "\(name) has the SHA-256 checksum \(checksum), not \(expectedChecksum). Either the archive "
          + "is truncated or altered, or --sha256 is wrong. Nothing was installed.")
    }
    return (path, checksum)
  }

  /// Nil for a path.
  private var scheme: String? {
    guard let parts = location.cut(atFirst: ":"), parts.after.hasBytePrefix("//") else {
      return nil
    }
    return parts.before.lowercased()
  }

  private func download(in session: InstallSession) async throws -> String {
    let path = session.staging + "/archive"
    session.report("downloading \(name)")
    // Before 8.4, curl applies --max-filesize only to a length that the server announces.
    let result = try await session.run(
      "/usr/bin/prlimit",
      [
        "--core=0", "--fsize=\(Self.maxDownloadBytes)", "--", try session.requiredProgram("curl"),
        "--silent", "--show-error", "--fail", "--location", "--globoff", "--proto", "=http,https",
        "--connect-timeout", "30", "--speed-time", "60", "--max-filesize",
        "\(Self.maxDownloadBytes)", "--output", path, "--url", location,
      ])
    let size = try? await LocalHost().size(of: path)
    if !result.succeeded, result.ending == Self.refusedAsTooLarge || size == Self.maxDownloadBytes {
      throw CommandFailure(
        ExitStatus.unavailable,
        "\(name) exceeds the limit of \(Self.maxDownloadBytes >> 30) GiB, so nothing was "
          + "installed: check the URL")
    }
    guard result.succeeded else {
      throw CommandFailure(
        ExitStatus.unavailable,
        "could not download all of \(name), so nothing was installed \(result.failureSummary)")
    }
    return path
  }

  /// Also accepts GitHub's `sha256:HEX`, and a line of sha256sum's output.
  private static func checksum(in text: String) throws -> String {
    let word = text.split(whereSeparator: \.isWhitespace).first?.lowercased() ?? ""
    let digits = word.removingBytePrefix("sha256:") ?? word
    guard digits.count == 64, digits.allSatisfy({ $0.isASCII && $0.isHexDigit }) else {
      throw CommandFailure.usage("--sha256 takes 64 hexadecimal digits, as sha256sum prints them")
    }
    return digits
  }
}
