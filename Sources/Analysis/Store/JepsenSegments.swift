import Dispatch
import Glibc
import HistoryFormats
import Locks

/// Parses the segments of an EDN history on two threads and joins them in file order.
final class JepsenSegments: Sendable {
  /// How far a segment may grow to reach the end of a line.
  private static let searchedBytes = 1 << 12

  private struct Progress {
    var claimed = 0
    var parsed: [Int: JepsenSegment] = [:]
    var hasFailed = false
  }

  private let file: OpenFile
  /// The offset of each segment, and then the length of the file.
  private let bounds: [Int]
  private let progress = Lock(Progress())
  private let changed = DispatchSemaphore(value: 0)

  /// Nil if the file has only one segment, or a line that is too long.
  init?(_ file: OpenFile, length: Int, segmentBytes: Int) {
    var bounds = [0]
    var bytes: [UInt8] = []
    while let start = bounds.last.map({ $0 + segmentBytes }), start + 1 < length {
      guard (try? file.read(at: start, count: Self.searchedBytes, into: &bytes)) != nil else {
        return nil
      }
      if let newline = bytes.firstIndex(of: UInt8(ascii: "\n")) {
        bounds.append(start + newline + 1)
      } else if bytes.count == Self.searchedBytes {
        return nil
      } else {
        break
      }
    }
    if bounds.last != length { bounds.append(length) }
    guard bounds.count > 2 else { return nil }
    self.file = file
    self.bounds = bounds
  }

  /// All operations; nil if the file has an error or cannot be parsed in segments. Reading it from
  /// the start then gives the error or the operations.
  func read() -> JepsenOperations? {
    DispatchQueue.global(qos: .userInitiated).async { [self] in
      var bytes: [UInt8] = []
      while parseNext(using: &bytes) { changed.signal() }
    }
    var operations = JepsenOperations(fileBytes: bounds[bounds.count - 1])
    operations.withReservedMemory(Self.useHugePages)
    var bytes: [UInt8] = []
    var next = 0
    while next < bounds.count - 1 {
      let (segment, hasFailed) = progress.withLock { [next] in
        ($0.parsed.removeValue(forKey: next), $0.hasFailed)
      }
      if hasFailed { return nil }
      if let segment {
        operations.append(segment)
        next += 1
      } else if !parseNext(using: &bytes) {
        changed.wait()
      }
    }
    return operations
  }

  /// Page faults otherwise take as long as the parsing. The kernel may ignore the advice.
  private static func useHugePages(for memory: UnsafeRawBufferPointer) {
    let hugePage = 2 << 20
    guard let start = memory.baseAddress, memory.count > 4 * hugePage else { return }
    let skipped = hugePage - Int(bitPattern: start) % hugePage
    let first = UnsafeMutableRawPointer(mutating: start + skipped)
    _ = madvise(first, (memory.count - skipped) / hugePage * hugePage, MADV_HUGEPAGE)
  }

  /// Parses the first unclaimed segment; false if there is none.
  private func parseNext(using bytes: inout [UInt8]) -> Bool {
    let count = bounds.count - 1
    let claimed = progress.withLock { progress -> Int? in
      guard progress.claimed < count, !progress.hasFailed else { return nil }
      progress.claimed += 1
      return progress.claimed - 1
    }
    guard let index = claimed else { return false }
    let size = bounds[index + 1] - bounds[index]
    let isRead = (try? file.read(at: bounds[index], count: size, into: &bytes)) != nil
    let segment =
      isRead ? JepsenSegment(parsing: bytes, isFirst: index == 0, isLast: index == count - 1) : nil
    progress.withLock { progress in
      progress.parsed[index] = segment
      if segment == nil { progress.hasFailed = true }
    }
    return true
  }
}
