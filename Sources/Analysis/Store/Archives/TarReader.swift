import CArchive
import Glibc

/// Reads the members of a .tar.gz file in order, with libarchive's tar format and no filter.
final class TarReader {
  struct Entry {
    var name: [UInt8]
    var isDirectory: Bool
    var size: Int
  }

  private let stream: TarStream
  private let archive: OpaquePointer
  /// What libarchive is reading; it has to stay in place until the next callback.
  private let supplied: UnsafeMutableRawBufferPointer
  /// What the stream threw inside the callback.
  private var streamError: (any Error)?
  private var buffer = [UInt8](repeating: 0, count: GzipDecoder.chunkBytes)
  private let zeros = [UInt8](repeating: 0, count: GzipDecoder.chunkBytes)
  /// The size of the current member.
  private var size = 0

  init(_ path: String) throws {
    let stream = try TarStream(path)
    guard let archive = archive_read_new() else {
      throw StoreError.system(action: "read", path: path, code: ENOMEM)
    }
    self.stream = stream
    self.archive = archive
    supplied = .allocate(byteCount: GzipDecoder.chunkBytes, alignment: 16)
    archive_read_support_format_tar(archive)
    let status = archive_read_open(
      archive, Unmanaged.passUnretained(self).toOpaque(), nil,
      { _, context, block in
        guard let context, let block else { return -1 }
        return Unmanaged<TarReader>.fromOpaque(context).takeUnretainedValue().supply(block)
      }, nil)
    guard status == ARCHIVE_OK else { throw failure }
  }

  deinit {
    archive_read_free(archive)
    supplied.deallocate()
  }

  /// The next member; nil after the last one, once the rest of the file has been checked.
  func nextEntry() throws -> Entry? {
    var pointer: OpaquePointer?
    let status = archive_read_next_header(archive, &pointer)
    if let streamError { throw streamError }
    let start = Int(archive_read_header_position(archive))
    if status == ARCHIVE_EOF {
      try stream.requireEnd(at: start)
      return nil
    }
    guard status == ARCHIVE_OK || status == ARCHIVE_WARN, let entry = pointer,
      let pathname = archive_entry_pathname(entry)
    else { throw failure }
    let name = [UInt8](UnsafeRawBufferPointer(start: pathname, count: Int(strlen(pathname))))
    let shown = MemberTree.shown(name)
    let headers = try TarHeaders(stream.bytes(from: start, to: position), name: shown)
    // libarchive warns about a non-ASCII pax path in the C locale, and returns its bytes.
    guard status == ARCHIVE_OK || headers.hasPaxHeader else { throw failure }
    guard archive_entry_filetype(entry) == (headers.isDirectory ? S_IFDIR : S_IFREG),
      archive_entry_size(entry) == Int64(headers.size), archive_entry_sparse_count(entry) == 0,
      (headers.paxPath ?? name) == name
    else { throw TarHeaders.malformed(shown) }
    stream.discard(before: position)
    size = headers.size
    return Entry(name: name, isDirectory: headers.isDirectory, size: headers.size)
  }

  /// Appends the data of the current member to an empty file. Runs of zeros take no disk space.
  func copyData(to file: OpenFile) throws {
    var copied = 0
    while copied < size {
      let count = archive_read_data(archive, &buffer, min(zeros.count, size - copied))
      guard count > 0 else { throw failure }
      stream.discard(before: position)
      copied += count
      if memcmp(buffer, zeros, count) == 0 {
        try file.truncate(to: copied)
      } else {
        try file.write(Array(buffer[..<count]))
      }
    }
  }

  /// How many bytes of the stream libarchive has consumed.
  private var position: Int { Int(archive_filter_bytes(archive, 0)) }

  private var failure: any Error {
    if let streamError { return streamError }
    guard let text = archive_error_string(archive) else {
      return TarArchive.Fault.damaged("it is truncated")
    }
    return TarArchive.Fault.damaged(String(cString: text))
  }

  private func supply(_ block: UnsafeMutablePointer<UnsafeRawPointer?>) -> Int {
    do {
      let chunk = try stream.next()
      chunk.withUnsafeBytes { supplied.copyMemory(from: $0) }
      block.pointee = UnsafeRawPointer(supplied.baseAddress)
      return chunk.count
    } catch {
      streamError = error
      return -1
    }
  }
}
