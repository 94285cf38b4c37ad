package import Environment
import Glibc
import Hosts

/// The files of a copy, with their digests. Their content stays on this machine's disk, unless it
/// was replaced.
package struct FileSet: Sendable {
  enum Source: Sendable {
    case file(String)
    case bytes([UInt8])
  }

  private static let chunkBytes = 1 << 17
  private static let blockBytes = 4096

  private var files: [String: (entry: CopyEntry, source: Source)] = [:]

  package init() {}

  /// The paths within the copy, in the order in which they are sent.
  package var paths: [String] { files.keys.sorted() }

  /// The paths of programs and shared libraries.
  package var binaryPaths: [String] {
    paths.filter { files[$0]?.entry.isExecutable == true || $0.hasSuffix(".so") }
  }

  package var size: Int { files.values.reduce(0) { $0 + $1.entry.size } }

  /// The SHA-256 of all paths, permissions and contents.
  package var digest: String {
    ContentDigest.text(of: Array(entries.map(\.record).joined(separator: "\0").utf8))
  }

  var entries: [CopyEntry] { paths.compactMap { files[$0]?.entry } }

  /// Adds the regular files below a directory, and follows links. `skips` gets the relative path of
  /// each subdirectory.
  package mutating func add(
    tree: String, as name: String, skipping skips: (String) -> Bool = { _ in false }
  ) throws(SystemFailure) {
    try add(tree, below: "", as: name, ancestors: [], skips)
  }

  package mutating func add(file: String, as path: String) throws(SystemFailure) {
    var (digest, size) = (ContentDigest(), 0)
    try Self.read(file) { chunk in
      digest.add(chunk)
      size += chunk.count
    }
    let entry = CopyEntry(
      path: path, size: size, isExecutable: LocalHost().mode(of: file) & 0o100 != 0,
      digest: digest.text())
    files[path] = (entry, .file(file))
  }

  /// Gives a file of the set another content.
  package mutating func replace(_ path: String, with bytes: [UInt8]) {
    guard var entry = files[path]?.entry else { preconditionFailure("\(path) is not in the set") }
    (entry.size, entry.digest) = (bytes.count, ContentDigest.text(of: bytes))
    files[path] = (entry, .bytes(bytes))
  }

  /// Why a disk has no room for the copy and for a run; nil if it has.
  package func shortage(in directory: String, freeBytes: Int?) -> String? {
    Self.shortage(for: entries, in: directory, freeBytes: freeBytes)
  }

  static func shortage(for entries: [CopyEntry], in directory: String, freeBytes: Int?) -> String? {
    let blocks = entries.reduce(0) { $0 + $1.size / blockBytes + 1 }
    let needed = blocks * blockBytes + HostProbe.minimumFreeBytes
    guard let freeBytes, freeBytes < needed else { return nil }
    return "the disk is full: \(directory) has \(freeBytes >> 20) MiB free, and needs "
      + "\((needed >> 20) + 1) MiB. Free some space, or set another directory in the hosts file; "
      + "stoat heal --purge removes earlier copies"
  }

  /// Passes the content of an entry to `consume`, in chunks.
  func read(
    _ entry: CopyEntry, _ consume: (UnsafeRawBufferPointer) throws(SystemFailure) -> Void
  ) throws(SystemFailure) {
    switch files[entry.path]?.source {
    case .file(let path):
      var size = 0
      try Self.read(path) { (chunk) throws(SystemFailure) in
        size += chunk.count
        if size <= entry.size { try consume(chunk) }
      }
      guard size == entry.size else {
        throw SystemFailure(.unavailable, "\(path) changed on the controller during the copy")
      }
    case .bytes(let bytes):
      for start in stride(from: 0, to: bytes.count, by: Self.chunkBytes) {
        try bytes[start...].prefix(Self.chunkBytes).withUnsafeBytes { chunk in
          Result { () throws(SystemFailure) in try consume(chunk) }
        }.get()
      }
    case nil: preconditionFailure("\(entry.path) is not in the set")
    }
  }

  private mutating func add(
    _ tree: String, below prefix: String, as name: String, ancestors: [[UInt64]],
    _ skips: (String) -> Bool
  ) throws(SystemFailure) {
    for entry in LocalHost().directoryEntries("\(tree)/\(prefix)") {
      let path = prefix + entry
      var status = stat()
      guard stat("\(tree)/\(path)", &status) == 0 else { continue }
      let identity = [UInt64(status.st_dev), UInt64(status.st_ino)]
      if status.st_mode & S_IFMT == S_IFREG {
        try add(file: "\(tree)/\(path)", as: name.isEmpty ? path : "\(name)/\(path)")
      } else if status.st_mode & S_IFMT == S_IFDIR, !ancestors.contains(identity), !skips(path) {
        try add(tree, below: path + "/", as: name, ancestors: ancestors + [identity], skips)
      }
    }
  }

  private static func read(
    _ path: String, _ consume: (UnsafeRawBufferPointer) throws(SystemFailure) -> Void
  ) throws(SystemFailure) {
    var failure: SystemFailure {
      SystemFailure(.unavailable, "could not read \(path): \(systemMessage())")
    }
    let descriptor = open(path, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { throw failure }
    defer { close(descriptor) }
    let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: chunkBytes, alignment: 16)
    defer { buffer.deallocate() }
    while true {
      let count = Glibc.read(descriptor, buffer.baseAddress, buffer.count)
      if count == 0 { return }
      if count < 0, errno == EINTR { continue }
      guard count > 0 else { throw failure }
      try consume(UnsafeRawBufferPointer(rebasing: buffer[..<count]))
    }
  }
}
