package import Environment
import Locks

/// Somebody logged in on another host: programs run there, as many at once as its sshd allows
/// (others wait until one has ended).
///
/// A thread of its own serves it until `close`, until the connection is lost, or until nobody holds
/// this object any more.
package final class SSHSession: Sendable {
  /// For messages: `user@host:port`.
  package let place: String
  private let mailbox: Mailbox
  /// Why the session is over; set when its thread ends.
  private let over: Once<String>
  /// The session with the host through which this one goes.
  private let via: SSHSession?

  init(place: String, mailbox: Mailbox, over: Once<String>, via: SSHSession?) {
    self.place = place
    self.mailbox = mailbox
    self.over = over
    self.via = via
  }

  deinit {
    mailbox.post(.disconnect)
  }

  /// Logs in, all hosts on the way included, within `timeout`.
  ///
  /// Throws `unavailable` if something has to be done first (an untrusted host key, no accepted
  /// key, no such host, an unusable configuration), `timedOut`, or `failed`.
  package static func open(
    to destination: SSHDestination, _ options: SSHOptions = SSHOptions(), timeout: Duration
  ) async throws(SystemFailure) -> SSHSession {
    let limit = StepLimit(timeout)
    var session: SSHSession?
    let hops = try await route(to: destination, options, limit)
    for (index, settings) in hops.enumerated() {
      let last = session
      do throws(SystemFailure) {
        session = try await Login(settings: settings, options: options, limit: limit)
          .open(via: last)
      } catch {
        await last?.close()
        var failure = error
        if index < hops.count - 1 { failure.description = "at the jump host: \(error)" }
        throw failure
      }
    }
    guard let session else { throw SystemFailure(.failed, "\(destination): no route to the host") }
    return session
  }

  /// The hosts to log in to, one through the other; the last is the destination.
  private static func route(
    to destination: SSHDestination, _ options: SSHOptions, _ limit: StepLimit, depth: Int = 0
  ) async throws(SystemFailure) -> [SSHSettings] {
    guard depth < 8 else {
      throw SystemFailure(.unavailable, "\(destination): its ProxyJump settings form a loop")
    }
    let config = options.config
    let settings = try await config.settings(for: destination, isDirect: false, limit: limit)
    guard let first = settings.jumps.first else { return [settings] }
    var hops = try await route(to: first, options, limit, depth: depth + 1)
    for hop in settings.jumps.dropFirst() {
      hops.append(try await config.settings(for: hop, isDirect: true, limit: limit))
    }
    return hops + [settings]
  }

  /// Starts a program by the user's shell there, within `timeout`; then it runs for as long as it
  /// likes.
  ///
  /// Shells read files such as ~/.bashrc first, and what those print comes before the output of
  /// the program. A protocol over it should begin with a word of its own that the reader looks for.
  package func start(
    _ command: String, timeout: Duration
  ) async throws(SystemFailure) -> SSHProcess {
    let order = try post(.start(command), StepLimit(timeout))
    let descriptor = try await opened(order)
    return SSHProcess(descriptor: descriptor, order: order, mailbox: mailbox)
  }

  /// Runs a command to its end; throws `timedOut` if it takes longer.
  ///
  /// Then, and when the task is cancelled, sshd is asked to kill it. It does not for root, whose
  /// programs only find their input and outputs closed.
  package func run(
    _ command: String, input: [UInt8] = [], outputLimit: Int = 1 << 22, timeout: Duration
  ) async throws(SystemFailure) -> SSHResult {
    let kind = ChannelOrder.Kind.run(command, input: input, outputLimit: outputLimit)
    let order = try post(kind, StepLimit(timeout))
    let ending = await withTaskCancellationHandler {
      await order.ending.wait()
    } onCancel: {
      mailbox.post(.close(order))
    }
    if case .failure(let failure) = order.opened.value { throw failure }
    let (output, isCut) = order.output.withLock { $0 }
    return SSHResult(
      ending: ending, output: output, isCut: isCut, errors: order.errors.withLock { $0.bytes })
  }

  /// Connects from the other host to an address there; one end of the stream is returned.
  func forward(
    to host: String, port: Int, limit: StepLimit
  ) async throws(SystemFailure) -> Int32 {
    try await opened(try post(.forward(host, port: port), limit))
  }

  /// Ends the session and everything on it, and returns when its thread is done.
  package func close() async {
    mailbox.post(.disconnect)
    _ = await over.wait()
    await via?.close()
  }

  package var isOver: Bool { over.value != nil }

  /// Waits until the session is over, and says why.
  package func ending() async -> String {
    await over.wait()
  }

  private func post(
    _ kind: ChannelOrder.Kind, _ limit: StepLimit
  ) throws(SystemFailure) -> ChannelOrder {
    let order = ChannelOrder(kind, limit: limit)
    guard mailbox.post(.open(order)) else {
      throw SystemFailure(.failed, over.value ?? "the session with \(place) is closed")
    }
    return order
  }

  private func opened(_ order: ChannelOrder) async throws(SystemFailure) -> Int32 {
    let answer = await withTaskCancellationHandler {
      await order.opened.wait()
    } onCancel: {
      mailbox.post(.close(order))
    }
    return try answer.get()
  }
}
