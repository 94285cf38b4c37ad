import CLibSSH
import Environment
import Glibc
import Hosts

/// How one host is logged in to: it is connected to, its key is checked, the user proves who he is.
struct Login {
  let settings: SSHSettings
  let options: SSHOptions
  let limit: StepLimit

  /// Starts the session's thread, and returns when it is logged in.
  func open(via: SSHSession?) async throws(SystemFailure) -> SSHSession {
    var stream: Int32?
    if let via {
      stream = try await via.forward(to: settings.hostName, port: settings.port, limit: limit)
    }
    guard let mailbox = Mailbox() else {
      if let stream { close(stream) }
      throw SystemFailure(.failed, "no descriptor is left for a session: \(systemMessage())")
    }
    let opened = Once<SystemFailure?>()
    let over = Once<String>()
    let transport = stream
    let isStarted = startOwnThread {
      let reason = serve(mailbox, over: transport, opened)
      for order in mailbox.close() {
        if case .open(let order) = order { order.fail(SystemFailure(.failed, reason)) }
      }
      over.set(reason)
    }
    guard isStarted else {
      if let stream { close(stream) }
      throw SystemFailure(.failed, "no thread is left for a session with \(settings.place)")
    }
    let failure = await withTaskCancellationHandler {
      await opened.wait()
    } onCancel: {
      mailbox.post(.disconnect)
    }
    if let failure {
      _ = await over.wait()
      throw failure
    }
    return SSHSession(place: settings.place, mailbox: mailbox, over: over, via: via)
  }

  /// All that the thread does; returns why the session is over.
  private func serve(
    _ mailbox: Mailbox, over stream: Int32?, _ opened: Once<SystemFailure?>
  ) -> String {
    do throws(SystemFailure) {
      let socket = if let stream { stream } else { try connect(mailbox) }
      let wire = try Wire(
        socket: socket, settings: settings, mailbox: mailbox)
      try logIn(wire)
      guard let loop = SessionLoop(wire, options) else {
        throw SystemFailure(.failed, "\(settings.place): no memory is left for its channels")
      }
      opened.set(nil)
      return loop.run()
    } catch {
      opened.set(error)
      return error.description
    }
  }

  private func connect(_ mailbox: Mailbox) throws(SystemFailure) -> Int32 {
    try Connector.connect(
      to: settings.hostName, port: settings.port, limit: limit, mailbox: mailbox)
  }

  private func logIn(_ wire: Wire) throws(SystemFailure) {
    let files = options.knownHostsFiles ?? settings.knownHostsFiles
    let known = KnownHosts(
      host: settings.hostName, port: settings.port, files: files + ["/etc/ssh/ssh_known_hosts"])
    ssh_options_set(wire.session, SSH_OPTIONS_HOSTKEYS, known.algorithms)
    let answer = try wire.repeating(until: limit, while: SSH_AGAIN, { silence(of: wire) }) {
      ssh_connect(wire.session)
    }
    guard answer == SSH_OK else {
      throw SystemFailure(
        .failed,
        "\(settings.place) took the connection, but no SSH session began: "
          + "\(wire.lastError). Is it sshd that listens on this port, and does it take new logins?")
    }
    // libssh has made its socket wait.
    Socket.neverBlock(ssh_get_fd(wire.session))
    let file = files.first ?? "\(options.config.user.home)/.ssh/known_hosts"
    try HostKeyCheck(
      known: known, settings: settings, acceptsNew: options.acceptNewHostKeys, file: file
    ).check(wire)
    var authentication = Authentication(
      wire: wire, settings: settings, options: options, limit: limit)
    try authentication.logIn()
  }

  private func silence(of wire: Wire) -> String {
    ssh_get_serverbanner(wire.session) == nil
      ? "the connection was accepted, but no greeting of sshd came"
      : "no keys were agreed on"
  }
}
