import Glibc
import Locks

/// How a program at the other end of a session ended.
package enum SSHEnding: Hashable, Sendable, CustomStringConvertible {
  /// By itself, with this status.
  case exited(Int32)
  /// By this signal, whose name comes without SIG: `KILL`.
  case killed(String)
  /// Nobody knows: the connection or the channel was lost before, for this reason. The program may
  /// still run.
  case lost(String)

  /// For people.
  package var description: String {
    switch self {
    case .exited(let status): "exit status \(status)"
    case .killed(let signal): "killed by signal \(signal)"
    case .lost(let reason): "no status: \(reason)"
    }
  }
}

/// What came of a short command.
package struct SSHResult: Hashable, Sendable {
  /// How it ended.
  package var ending: SSHEnding
  /// What it wrote to its standard output, up to the limit.
  package var output: [UInt8]
  /// Whether it wrote more than that, which was dropped.
  package var isCut: Bool
  /// The last 64 KiB of what it wrote to its standard error.
  package var errors: [UInt8]
}

/// A program that runs on the other host.
///
/// It is ended, as far as the other host does that when a channel closes, by `close` or when
/// nobody holds this object any more.
package final class SSHProcess: Sendable {
  /// One end of a socket pair: what is written to it is the program's standard input, what the
  /// program writes to its standard output is read from it.
  ///
  /// `shutdown(descriptor, SHUT_WR)` ends the program's input. Writes after the program has ended
  /// fail with EPIPE, so use MSG_NOSIGNAL. It is closed by `close`.
  package let descriptor: Int32
  private let order: ChannelOrder
  private let mailbox: Mailbox
  private let isClosed = Lock(false)

  init(descriptor: Int32, order: ChannelOrder, mailbox: Mailbox) {
    self.descriptor = descriptor
    self.order = order
    self.mailbox = mailbox
  }

  deinit {
    close()
  }

  /// Waits until the program has ended; what it wrote may not have been read by then.
  ///
  /// It also returns when the connection is lost, or after `close`.
  package func ending() async -> SSHEnding {
    await order.ending.wait()
  }

  /// The last 64 KiB of what the program has written to its standard error.
  package var errors: [UInt8] { order.errors.withLock { $0.bytes } }

  /// Closes the channel and the descriptor.
  package func close() {
    let wasClosed = isClosed.withLock { exchange(&$0, with: true) }
    if wasClosed { return }
    mailbox.post(.close(order))
    Glibc.close(descriptor)
  }
}
