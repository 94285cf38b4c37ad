import Planning
import CanonicalJSON
import Environment
import Glibc
import Hosts
package import Store

/// What files a run's directory held when the run was over, each with its SHA-256: manifest.json.
///
///     {"format":"stoat-manifest","version":1,"files":[{"path":"plan.json","sha256":"…"},…]}
///
/// It shows what was changed since by accident or in part. Who changes it too is found out by
/// judging the history again, or by a signature of the manifest.
package struct RunManifest: Hashable, Sendable {
  /// What a manifest covers. A signed manifest of one format cannot stand in for the other.
  package enum Format: String, Sendable, CaseIterable {
    case run = "stoat-manifest"
    case night = "stoat-night-manifest"
    case assessment = "stoat-assessment-manifest"
    case rehearsal = "stoat-rehearsal-manifest"
  }

  /// A file that does not match the manifest.
  package struct Difference: Hashable, Sendable, CustomStringConvertible {
    /// How the file differs.
    package enum Kind: Hashable, Sendable {
      case missing, unlisted, changed
      case unreadable(String)
    }

    package var path: String
    package var kind: Kind

    package var description: String {
      switch kind {
      case .missing: "\(path): listed in the manifest, but missing"
      case .unlisted: "\(path): not in the manifest"
      case .changed: "\(path): changed: its SHA-256 differs from the manifest"
      case .unreadable(let reason): "\(path): cannot be read: \(reason)"
      }
    }
  }

  /// What it is called in the run's directory.
  package static let name = "manifest.json"
  package static let signatureName = name + ".sig"
  /// The digest of the running program, as environment.json states it; nil without /proc.
  package static let thisProgram: String? = ProgramDigest.own.map { "sha256:\($0)" }
  /// How deep directories may lie in each other.
  private static let deepest = 16

  private var format: Format
  /// The digest of the program that last wrote the results and reports; nil in older manifests.
  package private(set) var writer: String?
  /// Hexadecimal digests by relative path. Keys are bytes: Strings with different bytes can be
  /// equal.
  private var digests: [[UInt8]: String] = [:]

  package var count: Int { digests.count }

  /// A manifest of all files in a directory.
  init(of directory: RunDirectory) throws {
    try self.init(of: directory, files: Self.files(in: directory), format: .run)
  }

  /// A manifest of `files`, which are relative to the directory.
  package init(of directory: RunDirectory, files: [String], format: Format, writer: String? = nil)
    throws
  {
    self.format = format
    self.writer = writer
    for path in files {
      digests[Array(path.utf8)] = try FileDigest.text(of: "\(directory.path)/\(path)")
    }
  }

  /// The manifest in a directory; nil if there is none. Throws `PlanError` if it is none.
  package init?(in directory: RunDirectory, format: Format = .run) throws {
    self.format = format
    let path = "\(directory.path)/\(Self.name)"
    guard let bytes = try SmallFile.readIfPresent(path) else { return nil }
    do throws(JSONError) {
      self = try codec.read(JSONReader(JSONValue(parsing: bytes), path: "manifest"))
    } catch {
      throw PlanError(description: "\(path): \(error.description)")
    }
  }

  private var codec: JSONCodec<Self> {
    let file = JSONCodec<(key: [UInt8], value: String)>.object { field in
      let path = try field("path", { String(decoding: $0.key, as: UTF8.self) }, .string)
      return try (Array(path.utf8), field("sha256", \.value, .string))
    }
    return .object(StoredFormat(format.rawValue)) { field in
      var manifest = self
      manifest.writer = try field("written_by", \.writer, .optional(.string), omitting: nil)
      let files = try field(
        "files", { $0.digests.sorted { $0.key.lexicographicallyPrecedes($1.key) } }, .list(file))
      for (path, digest) in files { manifest.digests[path] = digest }
      try field.require(manifest.count == files.count, "files", expected: "each path only once")
      return manifest
    }
  }

  /// Writes it into a directory.
  package func write(to directory: RunDirectory) throws(StoreError) {
    try directory.write(codec.write(self).bytes(pretty: true), to: "\(directory.path)/\(Self.name)")
  }

  /// Notes that this program has written the results and reports at `paths`; a directory without a
  /// manifest gets one of all its files.
  package static func update(_ directory: RunDirectory, written paths: [String]) throws {
    var manifest = try RunManifest(in: directory) ?? RunManifest(of: directory)
    for path in paths {
      let key = Array(path.utf8.dropFirst(directory.path.utf8.count + 1))
      manifest.digests[key] = try FileDigest.text(of: path)
    }
    manifest.writer = thisProgram
    try manifest.write(to: directory)
  }

  /// Whether a bundle may hold this file: it is listed, or is the manifest or its signature.
  package func covers(_ path: String) -> Bool {
    digests[Array(path.utf8)] != nil || path == Self.name || path == Self.signatureName
  }

  /// How the files of a directory differ from the manifest. Derived files are ignored, except in a
  /// bundle, where nothing may escape the signature.
  package func differences(in directory: RunDirectory, isBundle: Bool) -> [Difference] {
    differences(in: directory) { !isBundle && Self.isDerived($0) }
  }

  /// How the files of a directory differ from the manifest. A file that is not listed is no
  /// difference if `mayBeUnlisted` says so.
  package func differences(
    in directory: RunDirectory, mayBeUnlisted: (String) -> Bool
  ) -> [Difference] {
    let present = Self.entries(in: directory)
    let known = Set(present.map { Array($0.utf8) })
    let missing = digests.keys.filter { !known.contains($0) }
    var differences = missing.map { String(decoding: $0, as: UTF8.self) }.sorted().map {
      Difference(path: $0, kind: .missing)
    }
    for path in present {
      if let expected = digests[Array(path.utf8)] {
        guard let kind = Self.difference(of: "\(directory.path)/\(path)", from: expected) else {
          continue
        }
        differences.append(Difference(path: path, kind: kind))
      } else if !covers(path), !mayBeUnlisted(path) {
        differences.append(Difference(path: path, kind: .unlisted))
      }
    }
    return differences
  }

  private static func difference(of path: String, from expected: String) -> Difference.Kind? {
    var status = stat()
    // A device may never end.
    if stat(path, &status) == 0, status.st_mode & S_IFMT != S_IFREG {
      return .unreadable("not a regular file")
    }
    do throws(StoreError) {
      let digest = try FileDigest.text(of: path)
      return digest == expected ? nil : .changed
    } catch {
      return .unreadable(error.description)
    }
  }
}

extension RunManifest {
  /// Whether Stoat writes this file after the run without listing it: the output of `stoat check
  /// --explain`, or what an interrupted update of the manifest left.
  package static func isDerived(_ path: String) -> Bool {
    path.hasBytePrefix("explained/") || path.hasBytePrefix("control/explained/")
      || path == name + ".new"
  }

  /// The files of a directory that belong in its manifest.
  package static func files(in directory: RunDirectory) -> [String] {
    entries(in: directory).filter { $0 != name && $0 != signatureName && !isDerived($0) }
  }

  /// All files in a directory and below it, by their relative paths, in order. A directory that is
  /// nested too deeply is listed itself, so that it hides nothing.
  package static func entries(in directory: RunDirectory) -> [String] {
    let machine = LocalHost()
    func list(_ prefix: String, _ depth: Int) -> [String] {
      machine.directoryEntries("\(directory.path)/\(prefix)").flatMap { name -> [String] in
        let path = prefix + name
        guard depth < deepest, machine.isDirectory("\(directory.path)/\(path)") else {
          return isSocket("\(directory.path)/\(path)") ? [] : [path]
        }
        return list(path + "/", depth + 1)
      }
    }
    return list("", 0)
  }

  /// A killed node leaves its control socket behind, which has no content.
  private static func isSocket(_ path: String) -> Bool {
    var status = stat()
    return lstat(path, &status) == 0 && status.st_mode & S_IFMT == S_IFSOCK
  }
}
