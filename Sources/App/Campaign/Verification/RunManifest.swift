import CanonicalJSON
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
  /// What it is called in the run's directory.
  static let name = "manifest.json"
  /// Files about the manifest, which it cannot know.
  private static let ownNames = [name, name + ".new", name + ".sig"]
  /// What `stoat check --explain` makes of the history whenever somebody asks.
  static let derived = "explained"
  private static let format = "stoat-manifest"
  private static let version: Int64 = 1
  /// How deep directories may lie in each other.
  private static let deepest = 16

  /// By path from the run's directory: the digest as sixty-four hexadecimal digits.
  private(set) var digests: [String: String]

  /// A manifest of files with these digests.
  init(digests: [String: String]) {
    self.digests = digests
  }

  /// A manifest of all files in a directory.
  init(of directory: RunDirectory) throws {
    digests = [:]
    for path in Self.files(in: directory) {
      digests[path] = try FileDigest.text(of: "\(directory.path)/\(path)")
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
      digests = try Self.read(String(decoding: bytes, as: UTF8.self))
    } catch {
      throw PlanError(description: "\(path): \(error.description)")
    }
  }

  private static func read(_ text: String) throws(JSONError) -> [String: String] {
    let reader = try JSONReader(JSONValue(parsing: text), path: "manifest")
    let format = try reader.member("format")
    guard try format.string() == self.format else {
      throw format.mismatch(expected: "\"\(self.format)\"")
    }
    let version = try reader.member("version")
    guard try version.integer(in: Int64.min...Int64.max) == self.version else {
      throw version.mismatch(expected: "\(self.version), the only version that this program reads")
    }
    var digests: [String: String] = [:]
    for file in try reader.array("files") {
      digests[try file.string("path")] = try file.string("sha256")
    }
    return digests
  }

  /// Writes it into a directory.
  func write(to directory: RunDirectory) throws(StoreError) {
    let files = digests.sorted { $0.key < $1.key }.map { path, digest -> JSONValue in
      ["path": .string(path), "sha256": .string(digest)]
    }
    let document: JSONValue = [
      "format": .string(Self.format), "version": .integer(Self.version), "files": .array(files),
    ]
    let text = document.text(pretty: true)
    try directory.write(Array(text.utf8), to: "\(directory.path)/\(Self.name)")
  }

  /// Notes that some files of a directory were written anew; a directory without a manifest gets
  /// one of all its files.
  static func update(_ directory: RunDirectory, written paths: [String]) throws {
    guard var manifest = try RunManifest(in: directory) else {
      return try RunManifest(of: directory).write(to: directory)
    }
    for path in paths {
      let name = String(path.dropFirst(directory.path.count + 1))
      manifest.digests[name] = try FileDigest.text(of: path)
    }
    try manifest.write(to: directory)
  }

  /// All files in a directory and below it, by their paths from there, in order.
  static func files(in directory: RunDirectory) -> [String] {
    let machine = LocalHost()
    func list(_ prefix: String, _ depth: Int) -> [String] {
      machine.directoryEntries("\(directory.path)/\(prefix)").flatMap { name -> [String] in
        let path = prefix + name
        guard machine.isDirectory("\(directory.path)/\(path)") else { return [path] }
        if name == derived { return [] }
        return depth < deepest ? list(path + "/", depth + 1) : []
      }
    }
    return list("", 0).filter { !ownNames.contains($0) }
  }

  /// What differs between the manifest and the files that are there now, a sentence each.
  func differences(in directory: RunDirectory) -> [String] {
    let present = Self.files(in: directory)
    let known = Set(present)
    var differences = digests.keys.filter { !known.contains($0) }.sorted().map {
      "\($0): the manifest has it, and it is not there"
    }
    for path in present {
      guard let expected = digests[path] else {
        differences.append("\(path): not in the manifest: it came later")
        continue
      }
      do throws(StoreError) {
        guard try FileDigest.text(of: "\(directory.path)/\(path)") != expected else { continue }
        differences.append("\(path): changed: its SHA-256 is not that of the manifest")
      } catch {
        differences.append("\(path): cannot be read: \(error)")
      }
    }
    return differences
  }
}
