/// The specification of the disk: every inode has a current and a durable copy of its content.
struct DiskModel {
  struct File {
    var current: [UInt8] = []
    var durable: [UInt8] = []
    /// The smallest size since the last sync.
    var lowestSize = 0

    mutating func write(_ bytes: [UInt8], at offset: Int) {
      resize(max(current.count, offset + bytes.count))
      current.replaceSubrange(offset..<offset + bytes.count, with: bytes)
    }

    mutating func resize(_ size: Int) {
      current.removeLast(max(0, current.count - size))
      current += [UInt8](repeating: 0, count: size - current.count)
      lowestSize = min(lowestSize, size)
    }

    mutating func sync() { reset(to: current) }

    mutating func reset(to content: [UInt8]) {
      self = File(current: content, durable: content, lowestSize: content.count)
    }

    /// Whether a torn power loss may leave `content`.
    func allowsTorn(_ content: [UInt8]) -> Bool {
      if content == durable { return true }
      let size = content.count
      guard (lowestSize...current.count).contains(size),
        size % 512 == 0 || size == lowestSize || size == current.count
      else { return false }
      return stride(from: 0, to: size, by: 512).allSatisfy { start in
        let sector = start..<min(start + 512, size)
        return content[sector] == current[sector]
          || sector.upperBound <= lowestSize && content[sector] == durable[sector]
      }
    }
  }

  var files: [File] = []
  /// Indexes into `files`.
  var names: [String: Int] = [:]

  mutating func open(_ name: String) -> Int {
    if let inode = names[name] { return inode }
    names[name] = files.count
    files.append(File())
    return files.count - 1
  }

  mutating func rename(_ old: String, to new: String) {
    guard let inode = names[old], names[new] != inode else { return }
    if names[new] != nil { files[inode].sync() }
    names[old] = nil
    names[new] = inode
  }
}
