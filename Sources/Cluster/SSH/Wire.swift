import CLibSSH
import Environment
import Glibc

/// A libssh session with its socket. Everything of it happens on the thread that made it, and no
/// call waits: whoever wants an answer polls.
final class Wire {
  let session: ssh_session
  let mailbox: Mailbox
  /// For messages: `user@host:port`.
  let place: String
  /// Counts the bytes that come in, as a sign of life.
  let counter = UnsafeMutablePointer<ssh_counter_struct>.allocate(capacity: 1)

  /// Takes over the connected `socket`.
  init(socket: Int32, settings: SSHSettings, mailbox: Mailbox) throws(SystemFailure) {
    guard Library.isReady, let session = ssh_new() else {
      close(socket)
      throw SystemFailure(.failed, "cannot initialise libssh; check the available memory")
    }
    self.session = session
    self.mailbox = mailbox
    place = settings.place
    counter.initialize(to: ssh_counter_struct())
    ssh_set_counters(session, counter, nil)
    ssh_set_log_level(Int32(SSH_LOG_NONE))
    ssh_set_blocking(session, 0)
    var descriptor = socket
    var no = false
    ssh_options_set(session, SSH_OPTIONS_FD, &descriptor)
    ssh_options_set(session, SSH_OPTIONS_PROCESS_CONFIG, &no)
    // Host keys are looked up here, in several files and with their lines. The library gets a name
    // that it accepts, and no files.
    ssh_options_set(session, SSH_OPTIONS_HOST, "localhost")
    ssh_options_set(session, SSH_OPTIONS_KNOWNHOSTS, "/dev/null")
    ssh_options_set(session, SSH_OPTIONS_GLOBAL_KNOWNHOSTS, "/dev/null")
    ssh_options_set(session, SSH_OPTIONS_USER, settings.user)
    // Ciphers that processors have instructions for come first: uploads are several times faster.
    let ciphers =
      "aes128-gcm@openssh.com,aes256-gcm@openssh.com,aes128-ctr,aes256-ctr,"
      + "chacha20-poly1305@openssh.com"
    ssh_options_set(session, SSH_OPTIONS_CIPHERS_C_S, ciphers)
    ssh_options_set(session, SSH_OPTIONS_CIPHERS_S_C, ciphers)
  }

  deinit {
    // Closes the socket as well, unless libssh has done so after an error.
    ssh_free(session)
    counter.deallocate()
  }

  /// What libssh says about the last error.
  var lastError: String { String(cString: ssh_get_error(UnsafeMutableRawPointer(session))) }

  /// Calls `step` again whenever something has come, until it returns something else than `again`.
  func repeating(
    until limit: StepLimit, while again: Int32, _ what: () -> String, _ step: () -> Int32
  ) throws(SystemFailure) -> Int32 {
    while true {
      let answer = step()
      if answer != again { return answer }
      if limit.hasPassed {
        throw SystemFailure(.timedOut, "\(place): \(what()) within \(limit.written)")
      }
      if mailbox.isDisconnecting { throw .givenUp(place) }
      mailbox.wait(orFor: events, on: ssh_get_fd(session), milliseconds: limit.milliseconds)
    }
  }

  /// What to poll the socket for.
  var events: Int16 {
    let flags = ssh_get_poll_flags(session)
    return Int16(POLLIN) | (flags & SSH_WRITE_PENDING != 0 ? Int16(POLLOUT) : 0)
  }
}

extension SystemFailure {
  /// Somebody ended the session while it was being opened.
  static func givenUp(_ place: String) -> SystemFailure {
    SystemFailure(.failed, "\(place): the login was cancelled")
  }
}

/// What libssh needs once in a program.
enum Library {
  /// Whether it can be used.
  static let isReady: Bool = {
    ssh_threads_set_callbacks(ssh_threads_get_pthread())
    return ssh_init() == SSH_OK
  }()
}
