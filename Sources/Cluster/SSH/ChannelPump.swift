import CLibSSH
import Environment
import Glibc
import Locks

/// One channel and what is connected to it here: a descriptor, or bytes in memory.
///
/// libssh calls `receive` and what is below it while it is itself being called, for this channel or
/// for another one; so these only note things, and call nothing of libssh.
final class ChannelPump {
  enum Phase {
    case opening
    case requesting
    case running
  }

  let order: ChannelOrder
  let wire: Wire
  let channel: ssh_channel
  private let callbacks = UnsafeMutablePointer<ssh_channel_callbacks_struct>.allocate(capacity: 1)
  var phase = Phase.opening
  /// Nobody wants it any more; it is closed as soon as it is open.
  var isAbandoned = false
  /// Our end of the socket pair; -1 if there is none.
  var local: Int32 = -1

  /// Bytes for the host that its window had no room for.
  var unsent: ArraySlice<UInt8> = []
  /// Nothing more will come from here.
  var hasInputEnded = false
  /// The host knows that.
  var isInputClosed = false
  /// Bytes that libssh holds until somebody here reads. While they are there, it gives the host no
  /// new window: that is the back pressure.
  var buffered = 0
  /// Bytes taken from libssh that the reader had no room for.
  var undelivered: ArraySlice<UInt8> = []
  /// Nobody reads any more; what comes is dropped.
  private var isReaderGone = false
  /// Nothing more will come from the host.
  private var hasOutputEnded = false
  private var isEndPassedOn = false
  private(set) var isClosedByHost = false
  fileprivate var status: Int32?
  fileprivate var signal: String?

  /// Nil if libssh has no memory left.
  init?(_ order: ChannelOrder, on wire: Wire) {
    guard let channel = ssh_channel_new(wire.session) else { return nil }
    self.order = order
    self.wire = wire
    self.channel = channel
    callbacks.initialize(to: channelCallbacks())
    callbacks.pointee.userdata = Unmanaged.passUnretained(self).toOpaque()
    ssh_set_channel_callbacks(channel, callbacks)
    if case .run(_, let input, _) = order.kind {
      unsent = input[...]
      hasInputEnded = true
    }
  }

  deinit {
    // A channel that the host has not closed yet stays with libssh, which would call us.
    ssh_remove_channel_callbacks(channel, callbacks)
    ssh_channel_free(channel)
    callbacks.deallocate()
    if local >= 0 { close(local) }
  }

  /// Whether everything has been passed on and the host has closed the channel.
  var isDone: Bool {
    phase == .running && isClosedByHost && (isEndPassedOn || local < 0)
  }

  /// Takes what it can of the bytes from the host, and returns how many.
  fileprivate func receive(_ bytes: UnsafeRawBufferPointer, isError: Bool) -> Int {
    if isError {
      order.errors.withLock { $0.append(bytes) }
      return bytes.count
    }
    if case .run(_, _, let limit) = order.kind {
      order.output.withLock { output in
        let room = limit - output.bytes.count
        output.bytes.append(contentsOf: bytes.prefix(room))
        output.isCut = output.isCut || room < bytes.count
      }
      return bytes.count
    }
    let count = undelivered.isEmpty ? deliver(bytes) : 0
    buffered = bytes.count - count
    return count
  }

  fileprivate func end(channel: Bool = false) {
    hasOutputEnded = true
    guard channel else { return }
    isClosedByHost = true
    if let status {
      order.ending.set(.exited(status))
    } else if let signal {
      order.ending.set(.killed(signal))
    } else {
      order.ending.set(.lost("\(wire.place) closed the channel without an exit status"))
    }
  }

  /// How many of the bytes the reader took, or would have taken if there were one.
  private func deliver(_ bytes: UnsafeRawBufferPointer) -> Int {
    if isReaderGone || bytes.isEmpty { return bytes.count }
    // The first bytes may come together with the answer that the program runs.
    if local < 0 { return 0 }
    let count = Socket.send(local, bytes)
    if count >= 0 { return count }
    isReaderGone = errno != EAGAIN
    return isReaderGone ? bytes.count : 0
  }

  /// Passes on what waits for the reader, as far as there is room, and then the end.
  func passOn(_ scratch: UnsafeMutableRawBufferPointer) {
    guard local >= 0, !isEndPassedOn else { return }
    while !undelivered.isEmpty || buffered > 0 {
      if undelivered.isEmpty {
        let wanted = UInt32(min(buffered, scratch.count))
        let count = Int(ssh_channel_read_nonblocking(channel, scratch.baseAddress, wanted, 0))
        guard count > 0 else { return buffered = 0 }
        buffered -= count
        let taken = deliver(UnsafeRawBufferPointer(rebasing: scratch[..<count]))
        if taken < count { undelivered = Array(scratch[taken..<count])[...] }
      } else {
        undelivered = undelivered.dropFirst(undelivered.withUnsafeBytes(deliver))
      }
      if !undelivered.isEmpty { return }
    }
    guard hasOutputEnded else { return }
    shutdown(local, Int32(SHUT_WR))
    isEndPassedOn = true
  }
}

/// What libssh calls. The last argument of each is the pump.
private func channelCallbacks() -> ssh_channel_callbacks_struct {
  var callbacks = ssh_channel_callbacks_struct()
  callbacks.size = MemoryLayout<ssh_channel_callbacks_struct>.size
  callbacks.channel_data_function = { _, _, bytes, count, isError, pump in
    let bytes = UnsafeRawBufferPointer(start: bytes, count: Int(count))
    return Int32(ChannelPump.at(pump)?.receive(bytes, isError: isError != 0) ?? bytes.count)
  }
  callbacks.channel_eof_function = { _, _, pump in ChannelPump.at(pump)?.end() }
  callbacks.channel_close_function = { _, _, pump in ChannelPump.at(pump)?.end(channel: true) }
  callbacks.channel_exit_status_function = { _, _, status, pump in
    ChannelPump.at(pump)?.status = status
  }
  callbacks.channel_exit_signal_function = { _, _, signal, _, _, _, pump in
    ChannelPump.at(pump)?.signal = signal.map { String(cString: $0) } ?? "unknown"
  }
  return callbacks
}

extension ChannelPump {
  fileprivate static func at(_ pointer: UnsafeMutableRawPointer?) -> ChannelPump? {
    pointer.map { Unmanaged<ChannelPump>.fromOpaque($0).takeUnretainedValue() }
  }
}
