import Environment
import Glibc
import Hosts
import Locks
import SystemControl

/// A pseudo-terminal for the output of a command, which then prints each line at once.
final class TerminalLog: Sendable {
  /// What the command writes to.
  let path: String
  private let master: Int32
  private let copy: Int32
  /// Stays open, so that the terminal outlasts a restart of the command.
  private let slave: Lock<Int32?>
  /// Its lock keeps the bytes in order.
  private let isOpen = Lock(true)
  private let take: @Sendable ([UInt8]) -> Void

  /// The output goes to `file`, and to `take`.
  init(file: String, take: @escaping @Sendable ([UInt8]) -> Void) throws(SystemFailure) {
    var (master, slave, settings) = (Int32(0), Int32(0), termios())
    // A wide one, so that no logger wraps its lines.
    var size = winsize(ws_row: 50, ws_col: 4_000, ws_xpixel: 0, ws_ypixel: 0)
    var name = [CChar](repeating: 0, count: Int(PATH_MAX))
    cfmakeraw(&settings)
    settings.c_cflag |= tcflag_t(CREAD | B38400)
    guard openpty(&master, &slave, &name, &settings, &size) == 0 else {
      throw SystemFailure(.unavailable, "--promised-id needs a pseudo-terminal; mount /dev/pts")
    }
    _ = fcntl(master, F_SETFL, O_NONBLOCK)
    path = String(decoding: name.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
    self.master = master
    self.slave = Lock(slave)
    self.take = take
    copy = open(file, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0o644)
    let isStarted = startOwnThread { [self] in
      var request = pollfd(fd: self.master, events: Int16(POLLIN), revents: 0)
      while drain() { _ = poll(&request, 1, -1) }
      Glibc.close(self.master)
      Glibc.close(copy)
    }
    if !isStarted { throw SystemFailure(.failed, "no thread is left to read a command's output") }
  }

  /// Takes what has been written so far. Returns false once nobody can write any more.
  @discardableResult
  func drain() -> Bool {
    isOpen.withLock { isOpen in
      var buffer = [UInt8](repeating: 0, count: 4_096)
      // More than the terminal holds, so that a busy command cannot keep the caller.
      for _ in 0..<64 where isOpen {
        let count = read(master, &buffer, buffer.count)
        guard count > 0 else {
          isOpen = count < 0 && (errno == EAGAIN || errno == EINTR)
          break
        }
        _ = write(copy, buffer, count)
        take(Array(buffer.prefix(count)))
      }
      return isOpen
    }
  }

  func close() {
    drain()
    if let descriptor = slave.withLock({ $0.take() }) { Glibc.close(descriptor) }
  }
}
