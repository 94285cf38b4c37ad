package import Environment
import Glibc

extension LocalHost {
  /// Connects to a socket, sends `request` and returns the answer; on a thread of its own.
  package func exchange(
    _ request: [UInt8], with socket: SocketPlace, until end: AnswerEnd, timeout: Duration
  ) async throws(SystemFailure) -> [UInt8] {
    try await onOwnThread { () throws(SystemFailure) -> [UInt8] in
      let exchange = try Exchange(with: socket, within: timeout)
      try exchange.send(request)
      return try exchange.answer(until: end)
    }
  }
}

/// A connection for one request, on a thread that may wait.
private struct Exchange: ~Copyable {
  /// The longest answer.
  private static let mostBytes = 1 << 24

  private let place: SocketPlace
  private let timeout: Duration
  private let deadline: ContinuousClock.Instant
  private let descriptor: Int32

  init(with place: SocketPlace, within timeout: Duration) throws(SystemFailure) {
    self.place = place
    self.timeout = timeout
    deadline = .now + timeout
    descriptor = Self.connected(place, deadline)
    guard descriptor < 0 else { return }
    let code = errno
    throw ContinuousClock.now < deadline
      ? SystemFailure(.failed, "could not connect to \(place): \(systemMessage(code))")
      : Self.late(place, timeout)
  }

  deinit {
    if descriptor >= 0 { close(descriptor) }
  }

  func send(_ request: [UInt8]) throws(SystemFailure) {
    var rest = request[...]
    while !rest.isEmpty {
      let count = rest.withUnsafeBytes {
        Glibc.send(descriptor, $0.baseAddress, $0.count, Int32(MSG_NOSIGNAL))
      }
      if count >= 0 {
        rest = rest.dropFirst(count)
      } else if errno == EAGAIN {
        try wait(for: POLLOUT)
      } else if errno != EINTR {
        throw SystemFailure(.failed, "could not send to \(place): \(systemMessage())")
      }
    }
  }

  func answer(until end: AnswerEnd) throws(SystemFailure) -> [UInt8] {
    if end == .hangUp { shutdown(descriptor, Int32(SHUT_WR)) }
    var answer: [UInt8] = []
    while answer.count < Self.mostBytes {
      try wait(for: POLLIN)
      let (chunk, code) = readChunk(upTo: 65_536) { recv(descriptor, $0, $1, 0) }
      answer += chunk
      if code == EAGAIN { continue }
      if chunk.isEmpty, code == 0, end == .hangUp { return answer }
      guard !chunk.isEmpty else {
        throw SystemFailure(.failed, "\(place) closed the connection in mid-response")
      }
      if let length = end.length(of: answer), length <= answer.count {
        return Array(answer.prefix(length))
      }
    }
    throw SystemFailure(.failed, "the response from \(place) is too long")
  }

  private func wait(for event: Int32) throws(SystemFailure) {
    while !LocalHost().wait(descriptor, event, deadline) {
      guard ContinuousClock.now < deadline else { throw Self.late(place, timeout) }
    }
  }

  private static func late(_ place: SocketPlace, _ timeout: Duration) -> SystemFailure {
    SystemFailure(.timedOut, "\(place) did not answer within \(timeout)")
  }

  /// A connected socket that does not block; below zero if there is none, with `errno`.
  private static func connected(
    _ place: SocketPlace, _ deadline: ContinuousClock.Instant
  ) -> Int32 {
    switch place {
    case .tcp(let address, let port):
      return LocalHost().connected(address, port, deadline - .now) ?? -1
    case .unix(let path):
      let descriptor = UnixSocket.make(nonBlocking: true)
      while descriptor >= 0 {
        if UnixSocket.withAddress(of: path, { connect(descriptor, $0, $1) }) == 0 { break }
        let code = errno
        // The listener's queue may be full for a while.
        guard code == EAGAIN, ContinuousClock.now < deadline else {
          close(descriptor)
          errno = code
          return -1
        }
        usleep(1000)
      }
      return descriptor
    }
  }
}
