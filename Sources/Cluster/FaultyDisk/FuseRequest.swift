import CFuse
import Glibc
import Hosts

/// A request from the kernel, which gets exactly one reply.
struct FuseRequest {
  /// Only this process changes the files, and a power loss invalidates what it changes.
  private static let cacheSeconds = 60.0

  let raw: fuse_req_t?
  let disk: Disk

  /// Runs a handler, which either replies or throws.
  static func handle(_ raw: fuse_req_t?, _ handler: (FuseRequest) throws(Errno) -> Void) {
    let disk = Unmanaged<Disk>.fromOpaque(fuse_req_userdata(raw)).takeUnretainedValue()
    do {
      try handler(FuseRequest(raw: raw, disk: disk))
    } catch {
      fuse_reply_err(raw, error.code)
    }
  }

  /// Runs a change or a sync once the faults allow it.
  func perform<Value: Sendable>(
    _ access: Access, _ body: (inout Disk.State) throws(Errno) -> Value
  ) throws(Errno) -> Value {
    try disk.perform(access, isAbandoned: { isCallerKilled }, body)
  }

  func replySuccess() { fuse_reply_err(raw, 0) }

  func reply(attributes: stat) {
    var attributes = attributes
    fuse_reply_attr(raw, &attributes, Self.cacheSeconds)
  }

  func reply(entry: (id: InodeID, attributes: stat)) {
    var reply = fuse_entry_param()
    reply.ino = entry.id
    reply.attr = entry.attributes
    reply.attr_timeout = Self.cacheSeconds
    reply.entry_timeout = Self.cacheSeconds
    fuse_reply_entry(raw, &reply)
  }

  /// Replies with up to `capacity` bytes; `fill` returns how many it wrote.
  func reply(
    capacity: Int, _ fill: (UnsafeMutablePointer<CChar>) throws(Errno) -> Int
  ) throws(Errno) {
    let buffer = UnsafeMutablePointer<CChar>.allocate(capacity: capacity)
    defer { buffer.deallocate() }
    fuse_reply_buf(raw, buffer, try fill(buffer))
  }

  /// A killed process cannot exit before its request is answered. Other signals must not end the
  /// wait, because they do not interrupt I/O on a real disk.
  private var isCallerKilled: Bool {
    let status = LocalHost().readText("/proc/\(fuse_req_ctx(raw).pointee.pid)/status")
    guard let line = status?.split(separator: "\n").first(where: { $0.hasPrefix("SigPnd:") }),
      let pending = UInt64(line.suffix(8), radix: 16)
    else { return fuse_req_interrupted(raw) != 0 }
    return pending & (1 << UInt64(SIGKILL - 1)) != 0
  }
}

/// An argument that libfuse always provides.
func required<Value>(_ argument: Value?) throws(Errno) -> Value {
  guard let argument else { throw Errno(EINVAL) }
  return argument
}
