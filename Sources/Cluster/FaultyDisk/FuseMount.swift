import CFuse
import Environment
import Glibc
import Hosts

/// A `Disk` mounted over its own directory. Its threads and its session last until the process
/// exits, so a process has one.
struct FuseMount: Sendable {
  /// Each delayed or frozen request occupies a thread.
  private static let threadLimit: UInt32 = 1024

  let disk: Disk
  /// Becomes readable when the kernel ends the session, as after an unmount from outside.
  let ended: WakePipe
  private let address: UInt

  private var session: OpaquePointer? { OpaquePointer(bitPattern: address) }

  /// Mounts, and returns once a request has been served.
  init(over directory: String) throws(SystemFailure) {
    let root = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
    guard root >= 0, let ended = WakePipe() else {
      throw SystemFailure(.failed, "cannot open the directory \(directory): \(systemMessage())")
    }
    guard access("/proc/self/fd", X_OK) == 0 else {
      throw SystemFailure(.unavailable, "disk faults need /proc: mount it")
    }
    guard access("/dev/fuse", R_OK | W_OK) == 0 else {
      throw SystemFailure(
        .unavailable,
        "cannot use /dev/fuse: \(systemMessage()). Load the fuse module and give this user "
          + "access to the device; a container needs --device /dev/fuse --cap-add SYS_ADMIN.")
    }
    self.ended = ended
    disk = Disk(root: root)
    guard let session = Self.makeSession(for: disk), let path = LocalHost().resolvedPath(directory),
      fuse_session_mount(session, path) == 0
    else {
      throw SystemFailure(
        .unavailable,
        "cannot mount a FUSE file system over \(directory). Users other than root need "
          + "fusermount3 (package fuse3) and write access to the directory.")
    }
    address = UInt(bitPattern: session)
    // The kernel has already applied the umask of the calling process.
    umask(0)
    var space = statvfs()
    guard startOwnThread({ [self] in serve() }), statvfs(path, &space) == 0 else {
      let reason = systemMessage()
      unmount()
      throw SystemFailure(.failed, "the mount over \(directory) does not work: \(reason)")
    }
  }

  /// Makes the kernel forget the size and the cached pages of an inode.
  func invalidate(_ id: InodeID) { fuse_lowlevel_notify_inval_inode(session, id, 0, 0) }

  /// Detaches the mount, even if files are open.
  func unmount() {
    fuse_session_exit(session)
    fuse_session_unmount(session)
  }

  private func serve() {
    let configuration = fuse_loop_cfg_create()
    fuse_loop_cfg_set_max_threads(configuration, Self.threadLimit)
    _ = stoat_fuse_loop(session, configuration)
    fuse_loop_cfg_destroy(configuration)
    ended.wake()
  }

  private static func makeSession(for disk: Disk) -> OpaquePointer? {
    var operations = fuse_lowlevel_ops()
    operations.`init` = { _, connection in
      // The kernel then sends O_TRUNC as a truncation and clears set-user-ID bits itself.
      connection?.pointee.want &= ~UInt32(FUSE_CAP_ATOMIC_O_TRUNC | FUSE_CAP_HANDLE_KILLPRIV)
    }
    FileRequests.install(in: &operations)
    DirectoryRequests.install(in: &operations)
    var arguments = fuse_args()
    defer { fuse_opt_free_args(&arguments) }
    let options = "fsname=stoat,subtype=stoat,default_permissions"
    for word in ["stoat-node", "-o", options + (geteuid() == 0 ? ",allow_other" : "")] {
      fuse_opt_add_arg(&arguments, word)
    }
    return stoat_fuse_session(&arguments, &operations, Unmanaged.passRetained(disk).toOpaque())
  }
}
