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
    guard let mailbox = Mailbox(), let handoff = HostKeyHandoff() else {
      if let stream { close(stream) }
      throw SystemFailure(.failed, "out of file descriptors for an SSH session: \(systemMessage())")
    }
    let opened = Once<SystemFailure?>()
    let over = Once<String>()
    let transport = stream
    let check = HostKeyCheck(settings: settings, options: options)
    let isStarted = startOwnThread {
      let reason = serve(mailbox, over: transport, check.known, handoff, opened)
      handoff.shown.set(nil)
      for order in mailbox.close() {
        if case .open(let order) = order { order.fail(SystemFailure(.failed, reason)) }
      }
      over.set(reason)
    }
    guard isStarted else {
      if let stream { close(stream) }
      throw SystemFailure(.failed, "cannot start a thread for the session with \(settings.place)")
    }
    let failure: SystemFailure? = await withTaskCancellationHandler {
      if let key = await handoff.shown.wait() { handoff.decide(await verdict(of: check, on: key)) }
      return await opened.wait()
    } onCancel: {
      mailbox.post(.disconnect)
    }
    if let failure {
      _ = await over.wait()
      throw failure
    }
    return SSHSession(place: settings.place, mailbox: mailbox, over: over, via: via)
  }

  private func verdict(
    of check: HostKeyCheck, on key: PublicKey
  ) async -> Result<Void, SystemFailure> {
    do throws(SystemFailure) {
      try await check.check(key, limit: limit)
      return .success(())
    } catch {
      return .failure(settings.explain(error, at: [.hostKey]))
    }
  }

  /// All that the thread does; returns why the session is over.
  private func serve(
    _ mailbox: Mailbox, over stream: Int32?, _ known: KnownHosts, _ handoff: HostKeyHandoff,
    _ opened: Once<SystemFailure?>
  ) -> String {
    do throws(SystemFailure) {
      let socket = if let stream { stream } else { try connect(mailbox) }
      let wire = try Wire(
        socket: socket, settings: settings, mailbox: mailbox)
      try handoff.submit(exchangeKeys(wire, known))
      try authenticate(wire)
      guard let loop = SessionLoop(wire, options) else {
        throw SystemFailure(.failed, "\(settings.place): out of memory for SSH channels")
      }
      opened.set(nil)
      return loop.run()
    } catch {
      opened.set(error)
      return error.description
    }
  }

  private func connect(_ mailbox: Mailbox) throws(SystemFailure) -> Int32 {
    do throws(SystemFailure) {
      return try Connector.connect(
        to: settings.hostName, port: settings.port, limit: limit, mailbox: mailbox)
    } catch {
      throw settings.explain(error, at: [.connection])
    }
  }

  /// Returns the key that the host has proved to own.
  private func exchangeKeys(_ wire: Wire, _ known: KnownHosts) throws(SystemFailure) -> PublicKey {
    ssh_options_set(wire.session, SSH_OPTIONS_HOSTKEYS, known.algorithms)
    let answer = try wire.repeating(until: limit, while: SSH_AGAIN, { silence(of: wire) }) {
      ssh_connect(wire.session)
    }
    guard answer == SSH_OK else {
      let advice =
        wire.lastError.contains("kex error")
        ? "Stoat ignores Ciphers, MACs, KexAlgorithms and HostKeyAlgorithms in the SSH "
          + "configuration; enable one of the client's algorithms on the host."
        : "Is sshd listening on this port, and is it accepting new logins?"
      throw SystemFailure(
        .failed,
        "\(settings.place) accepted the connection, but the SSH handshake failed: "
          + "\(wire.lastError). "
          + advice)
    }
    // libssh has made its socket wait.
    Socket.neverBlock(ssh_get_fd(wire.session))
    var key: ssh_key?
    let result = ssh_get_server_publickey(wire.session, &key)
    defer { ssh_key_free(key) }
    guard result == SSH_OK, let shown = PublicKey(exporting: key) else {
      throw SystemFailure(.failed, "\(wire.place) presented no host key: \(wire.lastError)")
    }
    return shown
  }

  private func authenticate(_ wire: Wire) throws(SystemFailure) {
    var authentication = Authentication(
      wire: wire, settings: settings, options: options, limit: limit)
    do throws(SystemFailure) {
      try authentication.logIn()
    } catch {
      let hasGSSAPI = authentication.accepts(SSH_AUTH_METHOD_GSSAPI_MIC)
      throw settings.explain(error, at: hasGSSAPI ? [.authentication, .gssapi] : [.authentication])
    }
  }

  private func silence(of wire: Wire) -> String {
    ssh_get_serverbanner(wire.session) == nil
      ? "the connection was accepted, but sshd sent no banner"
      : "the key exchange did not complete"
  }
}
