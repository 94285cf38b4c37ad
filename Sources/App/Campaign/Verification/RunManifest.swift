import CanonicalJSON
import Environment
import Glibc
import Hosts
import Store

/// What files a run's directory held when the run was over, each with its SHA-256: manifest.json.
///
///     {"format":"stoat-manifest","version":1,"files":[{"path":"plan.json","sha256":"…"},…]}
///
/// It shows what was changed since by accident or in part. Who changes it too is found out by
/// judging the history again, or by a signature of the manifest.
struct RunManifest: Hashable, Sendable {
  /// A file that does not match the manifest.
  struct Difference: Hashable, Sendable, CustomStringConvertible {
    enum Kind: Hashable, Sendable {
      case missing, unlisted, changed
      case unreadable(String)
    }

    var path: String
    var kind: Kind

    var description: String {
      switch kind {
      case .missing: "\(path): listed in the manifest, but missing"
      case .unlisted: "\(path): not in the manifest"
      case .changed: "\(path): changed: its SHA-256 differs from the manifest"
      case .unreadable(let reason): "\(path): cannot be read: \(reason)"
      }
    }
  }

  /// What it is called in the run's directory.
  static let name = "manifest.json"
  static let signatureName = name + ".sig"
  /// The digest of the running program, as environment.json states it; nil without /proc.
  static let thisProgram: String? = (try? FileDigest.text(of: "/proc/self/exe")).map {
    "sha256:\($0)"
  }
  private static let format = "stoat-manifest"
  private static let version: Int64 = 1
  /// How deep directories may lie in each other.
  private static let deepest = 16

  /// The digest of the program that last wrote the results and reports; nil in older manifests.
  private(set) var writer: String?
  /// Hexadecimal digests by relative path. Keys are bytes: Strings with different bytes can be
  /// equal.
  private var digests: [[UInt8]: String] = [:]

  var count: Int { digests.count }

  /// A manifest of all files in a directory.
  init(of directory: RunDirectory) throws {
    for path in Self.files(in: directory) {
      digests[Array(path.utf8)] = try FileDigest.text(of: "\(directory.path)/\(path)")
    }
  }

  /// The manifest in a directory; nil if there is none. Throws `PlanError` if it is none.
  init?(in directory: RunDirectory) throws {
    let path = "\(directory.path)/\(Self.name)"
    let bytes: [UInt8]
    do throws(StoreError) {
      bytes = try SmallFile.read(path)
    } catch {
      if case .system(_, _, ENOENT) = error { return nil }
      throw error
    }
    do throws(JSONError) {
      try read(String(decoding: bytes, as: UTF8.self))
    } catch {
      throw PlanError(description: "\(path): \(error.description)")
    }
  }

  private mutating func read(_ text: String) throws(JSONError) {
    let reader = try JSONReader(JSONValue(parsing: text), path: "manifest")
    let format = try reader.member("format")
    guard try format.string() == Self.format else {
      throw format.mismatch(expected: "\"\(Self.format)\"")
    }
    let version = try reader.member("version")
    guard try version.integer(in: Int64.min...Int64.max) == Self.version else {
      throw version.mismatch(expected: "\(Self.version), the only version that this program reads")
    }
    writer = try reader.optional("written_by")?.string()
    for file in try reader.array("files") {
      let path = try file.member("path")
      let key = Array(try path.string().utf8)
      guard digests[key] == nil else { throw path.mismatch(expected: "each path only once") }
      digests[key] = try file.string("sha256")
    }
  }

  /// Writes it into a directory.
  func write(to directory: RunDirectory) throws(StoreError) {
    let sorted = digests.sorted { $0.key.lexicographicallyPrecedes($1.key) }
    let files = sorted.map { path, digest -> JSONValue in
      ["path": .string(String(decoding: path, as: UTF8.self)), "sha256": .string(digest)]
    }
    var members = [
      JSONMember("format", .string(Self.format)), JSONMember("version", .integer(Self.version)),
    ]
    if let writer { members.append(JSONMember("written_by", .string(writer))) }
    members.append(JSONMember("files", .array(files)))
    let text = JSONValue.object(members).text(pretty: true)
    try directory.write(Array(text.utf8), to: "\(directory.path)/\(Self.name)")
  }

  /// Notes that this program has written the results and reports at `paths`; a directory without a
  /// manifest gets one of all its files.
  static func update(_ directory: RunDirectory, written paths: [String]) throws {
    var manifest = try RunManifest(in: directory) ?? RunManifest(of: directory)
    for path in paths {
      let key = Array(path.utf8.dropFirst(directory.path.utf8.count + 1))
      manifest.digests[key] = try FileDigest.text(of: path)
    }
    manifest.writer = thisProgram
    try manifest.write(to: directory)
  }

  /// Whether a bundle may hold this file: it is listed, or is the manifest or its signature.
  func covers(_ path: String) -> Bool {
    digests[Array(path.utf8)] != nil || path == Self.name || path == Self.signatureName
  }

  /// How the files of a directory differ from the manifest. Derived files are ignored, except in a
  /// bundle, where nothing may escape the signature.
  func differences(in directory: RunDirectory, isBundle: Bool) -> [Difference] {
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
      } else if !covers(path), isBundle || !Self.isDerived(path) {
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
  static func isDerived(_ path: String) -> Bool {
    path.hasBytePrefix("explained/") || path.hasBytePrefix("control/explained/")
      || path == name + ".new"
  }

  /// The files of a directory that belong in its manifest.
  static func files(in directory: RunDirectory) -> [String] {
    entries(in: directory).filter { $0 != name && $0 != signatureName && !isDerived($0) }
  }

  /// All files in a directory and below it, by their relative paths, in order. A directory that is
  /// nested too deeply is listed itself, so that it hides nothing.
  static func entries(in directory: RunDirectory) -> [String] {
    let machine = LocalHost()
    func list(_ prefix: String, _ depth: Int) -> [String] {
      machine.directoryEntries("\(directory.path)/\(prefix)").flatMap { name -> [String] in
        let path = prefix + name
        guard depth < deepest, machine.isDirectory("\(directory.path)/\(path)") else {
          return [path]
        }
        return list(path + "/", depth + 1)
      }
    }
    return list("", 0)
  }
}
