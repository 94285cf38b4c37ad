import CLibSSH
import Environment
import Glibc
import Hosts

extension ChannelPump {
  /// What came of a step towards the beginning.
  enum Step {
    case waiting
    case begun
    /// The host has no channel for this; why.
    case refused(String)
    /// It is of no use to try again.
    case failed(SystemFailure)
  }

  /// So much is written to the socket buffer at once: libssh makes one system call of it.
  static let chunk = 1 << 18

  /// Goes on opening the channel and starting what is to run there.
  func begin() -> Step {
    if phase == .opening {
      let answer =
        if case .forward(let host, let port) = order.kind {
          ssh_channel_open_forward(channel, host, Int32(port), "127.0.0.1", 0)
        } else {
          ssh_channel_open_session(channel)
        }
      if answer == SSH_AGAIN { return .waiting }
      guard answer == SSH_OK else { return isCutOff ? .waiting : .refused(wire.lastError) }
      phase = .requesting
      if isAbandoned { return .failed(SystemFailure(.failed, "the channel opened too late")) }
    }
    switch order.kind {
    case .forward: break
    case .start(let command), .run(let command, _, _):
      let answer = ssh_channel_request_exec(channel, command)
      if answer == SSH_AGAIN { return .waiting }
      guard answer == SSH_OK else {
        if isCutOff { return .waiting }
        return .failed(
          SystemFailure(
            .failed, "\(wire.place) refuses commands from this user: \(wire.lastError)"))
      }
    }
    phase = .running
    return connect()
  }

  /// Whether the answer is only that the connection is lost, which is noticed elsewhere.
  private var isCutOff: Bool { ssh_is_connected(wire.session) == 0 }

  /// Makes the socket pair, if there is to be one.
  private func connect() -> Step {
    if case .run = order.kind { return .begun }
    guard let pair = SocketPair(buffer: Int32(Self.chunk)) else {
      return .failed(SystemFailure(.failed, "out of file descriptors: \(systemMessage())"))
    }
    local = pair.near
    order.opened.set(.success(pair.far))
    return .begun
  }

  /// Whether bytes from here can go to the host now.
  private var canSend: Bool {
    phase == .running && !isInputClosed && !isClosedByHost
      && ssh_get_status(wire.session) & SSH_WRITE_PENDING == 0
  }

  /// Sends what there is, as far as the host's window and the socket have room.
  func send(_ scratch: UnsafeMutableRawBufferPointer) {
    while canSend {
      let room = min(Int(ssh_channel_window_size(channel)), scratch.count)
      if unsent.isEmpty && hasInputEnded {
        ssh_channel_send_eof(channel)
        isInputClosed = true
      } else if room == 0 {
        return
      } else if unsent.isEmpty {
        let count = Socket.receive(local, UnsafeMutableRawBufferPointer(rebasing: scratch[..<room]))
        if count < 0 && errno == EAGAIN { return }
        guard count > 0 else {
          hasInputEnded = true
          continue
        }
        let sent = max(0, Int(ssh_channel_write(channel, scratch.baseAddress, UInt32(count))))
        if sent < count { unsent = Array(scratch[sent..<count])[...] }
      } else {
        let sent = unsent.withUnsafeBytes { bytes in
          Int(ssh_channel_write(channel, bytes.baseAddress, UInt32(min(room, bytes.count))))
        }
        guard sent > 0 else { return }
        unsent = unsent.dropFirst(sent)
      }
    }
  }

  /// What to poll our end for; nil for nothing, since a closed end would report itself for ever.
  var events: Int16? {
    guard local >= 0 else { return nil }
    var events: Int16 = 0
    if !undelivered.isEmpty || buffered > 0 { events |= Int16(POLLOUT) }
    if canSend, !hasInputEnded, unsent.isEmpty, ssh_channel_window_size(channel) > 0 {
      events |= Int16(POLLIN)
    }
    return events == 0 ? nil : events
  }

  /// Asks the host to kill the program; some do not.
  func kill() {
    if phase == .running { ssh_channel_request_send_signal(channel, "KILL") }
  }
}
