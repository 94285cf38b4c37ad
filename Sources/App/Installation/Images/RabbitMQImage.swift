package import Copies
package import Environment
import Hosts
import Program
package import Systems

/// A RabbitMQ of this machine with its Erlang, as files that can run in any directory of a host.
///
/// A copy has the directories `rabbitmq` and `erlang`, and next to them the shared libraries that
/// were installed with the Erlang. Erlang's sources and documentation are left out.
package struct RabbitMQImage: Sendable {
  private static let omittedDirectories = ["doc", "examples", "man", "src"]

  /// The version and a digest of the files, so that different builds never share a directory.
  package let name: String
  package var version: String { original.version }
  package var requirements: LibraryRequirements { libraries.requirements }

  private let original: RabbitMQInstallation
  private let files: FileSet
  private let libraries: ErlangLibraries
  /// By their paths in the copy.
  private let binaries: [String: ELFFile]

  /// Reads and hashes all files.
  package static func of(_ installation: RabbitMQInstallation) async throws(SystemFailure) -> Self {
    var original = installation
    // Reports name the distribution's packages, which the host's package manager does not know.
    if original.packages.isEmpty {
      for file in [original.serverScript, original.erlangRoot + "/bin/erl"] {
        guard let package = await PackageRevision.ofFile(file, on: LocalHost()) else { continue }
        original.packages.append(package)
      }
    }
    return try await onOwnThread { [original] () throws(SystemFailure) in try Self(original) }
  }

  private init(_ original: RabbitMQInstallation) throws(SystemFailure) {
    var files = FileSet()
    try files.add(tree: original.erlangRoot, as: "erlang") { path in
      let parts = path.fields(separatedBy: "/")
      return parts.count <= 3 && Self.omittedDirectories.contains(parts[parts.count - 1])
    }
    var binaries: [String: ELFFile] = [:]
    for path in files.binaryPaths {
      binaries[path] = ELFFile(at: original.erlangRoot + path.dropFirst("erlang".count))
    }
    // Applications that RabbitMQ never starts, such as wx, may need further libraries.
    let essential = binaries.sorted { $0.key < $1.key }.filter { path, _ in
      path.hasPrefix("erlang/erts-") || path.hasPrefix("erlang/lib/crypto-")
    }
    libraries = ErlangLibraries(
      of: essential.map(\.value),
      relocatable: essential.filter { $1.hasRoom(forSearchPath: Self.searchPath(from: $0)) }
        .map(\.value))
    for (name, library) in libraries.bundled {
      try files.add(file: library.path, as: name)
      binaries[name] = library
    }
    let script = LocalHost().resolvedPath(original.serverScript) ?? original.serverScript
    let home = "/" + script.fields(separatedBy: "/").dropLast(2).joined(separator: "/")
    // A tree in which a broker has run has its configuration and data there.
    try files.add(tree: home, as: "rabbitmq", skipping: ["etc", "var"].contains)
    name = "\(original.version)-\(files.digest.prefix(12))"
    self.original = original
    self.files = files
    self.binaries = binaries
  }

  /// The installation that a copy in this directory is.
  package func installation(in directory: String) -> RabbitMQInstallation {
    var copy = original
    copy.serverScript = directory + "/rabbitmq/sbin/rabbitmq-server"
    copy.erlangRoot = directory + "/erlang"
    copy.erlCall = copy.erlangRoot + original.erlCall.dropFirst(original.erlangRoot.count)
    copy.epmd = copy.erlangRoot + original.epmd.dropFirst(original.erlangRoot.count)
    return copy
  }

  /// The files of a copy in this directory. The paths of this machine in Erlang's start script, and
  /// in the loader settings of its programs, are replaced.
  package func files(in directory: String) throws(SystemFailure) -> FileSet {
    var copy = files
    for (path, binary) in binaries {
      let loader =
        binary.interpreter == nil || libraries.bundled[path] != nil ? nil : libraries.loader
      let wanted = Self.searchPath(from: path)
      let isRight = [wanted, wanted + "/."].contains(binary.searchPath?.text)
      let searchPath = !isRight && binary.hasRoom(forSearchPath: wanted) ? wanted : nil
      if loader == nil, searchPath == nil { continue }
      let content = try binary.content(
        interpreter: loader.map { "\(directory)/\($0)" }, searchPath: searchPath)
      copy.replace(path, with: content)
    }
    for path in files.binaryPaths
    where path.hasPrefix("erlang/") && path.hasSuffix("/bin/erl") && binaries[path] == nil {
      let source = original.erlangRoot + path.dropFirst("erlang".count)
      guard let script = LocalHost().readText(source) else {
        throw SystemFailure(.unavailable, "could not read \(source): \(systemMessage())")
      }
      copy.replace(path, with: Array(Self.script(script, withRoot: directory + "/erlang").utf8))
    }
    return copy
  }

  /// The search path that leads from a file to the top of the copy.
  private static func searchPath(from path: String) -> String {
    "$ORIGIN" + String(repeating: "/..", count: path.count { $0 == "/" })
  }

  /// Erlang's `erl` with each absolute `ROOTDIR` replaced.
  private static func script(_ text: String, withRoot root: String) -> String {
    text.fields(separatedBy: "\n", omittingEmpty: false).map { line in
      let isRoot = ["ROOTDIR=/", "ROOTDIR=\"/"].contains(where: line.trimmingSpace.hasPrefix)
      return isRoot ? "ROOTDIR=\(ShellWord.quoted(root))" : line
    }.joined(separator: "\n")
  }
}
