import Environment
import Glibc
import Hosts
import Locks

/// Makes TCP connections without waiting for longer than allowed.
enum Connector {
  /// An address as the system's calls take it.
  private struct Address: Sendable {
    var family: Int32
    var bytes: [UInt8]
  }

  /// A connected socket to the first address of `host` that answers.
  static func connect(
    to host: String, port: Int, limit: StepLimit, mailbox: Mailbox
  ) throws(SystemFailure) -> Int32 {
    let addresses = try addresses(of: host, port: port, limit: limit, mailbox: mailbox)
    var reason = "it has no address"
    for (index, address) in addresses.enumerated() {
      // One that does not answer leaves time for the others.
      let share = limit.milliseconds / Int32(addresses.count - index)
      switch connect(address, milliseconds: share, mailbox: mailbox) {
      case .success(let descriptor): return descriptor
      case .failure(let code): reason = systemMessage(code.number)
      }
      if mailbox.isDisconnecting { throw .givenUp("\(host):\(port)") }
    }
    let isLate = limit.hasPassed || reason == systemMessage(ETIMEDOUT)
    throw SystemFailure(
      isLate ? .timedOut : .unavailable,
      "no connection to \(host), port \(port), within \(limit.written): \(reason). Check that the "
        + "host is up, that sshd listens on this port, and that no firewall blocks it.",
      isTemporary: true)
  }

  private struct ErrorNumber: Error {
    var number: Int32
  }

  private static func connect(
    _ address: Address, milliseconds: Int32, mailbox: Mailbox
  ) -> Result<Int32, ErrorNumber> {
    let type = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)
    let descriptor = socket(address.family, type, 0)
    guard descriptor >= 0 else { return .failure(ErrorNumber(number: errno)) }
    var one: Int32 = 1
    let size = socklen_t(MemoryLayout<Int32>.size)
    setsockopt(descriptor, Int32(IPPROTO_TCP), TCP_NODELAY, &one, size)
    let status = address.bytes.withUnsafeBytes { bytes in
      bytes.withMemoryRebound(to: sockaddr.self) {
        Glibc.connect(descriptor, $0.baseAddress, socklen_t(address.bytes.count))
      }
    }
    var code = status == 0 ? 0 : errno
    if code == EINPROGRESS {
      code = ETIMEDOUT
      if mailbox.wait(orFor: Int16(POLLOUT), on: descriptor, milliseconds: milliseconds) {
        var length = size
        getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &code, &length)
      }
    }
    if code == 0 { return .success(descriptor) }
    close(descriptor)
    return .failure(ErrorNumber(number: code))
  }

  /// Numeric addresses are read here; names are looked up on a thread that is left behind if the
  /// name servers take too long.
  private static func addresses(
    of host: String, port: Int, limit: StepLimit, mailbox: Mailbox
  ) throws(SystemFailure) -> [Address] {
    if case .success(let numeric) = look(up: host, port, AI_NUMERICHOST) { return numeric }
    guard let pair = SocketPair() else {
      throw SystemFailure(.failed, "cannot resolve \(host): \(systemMessage())")
    }
    defer { close(pair.near) }
    let answer = Once<Result<[Address], SystemFailure>>()
    let far = pair.far
    let isStarted = startOwnThread {
      answer.set(look(up: host, port, 0))
      close(far)
    }
    if !isStarted { close(far) }
    mailbox.wait(orFor: Int16(POLLIN), on: pair.near, milliseconds: limit.milliseconds)
    if mailbox.isDisconnecting { throw .givenUp(host) }
    guard let answer = answer.value else {
      throw SystemFailure(
        .timedOut,
        "the address of \(host) was not found within \(limit.written). Check the name, "
          + "and the name servers in /etc/resolv.conf.")
    }
    return try answer.get()
  }

  private static func look(
    up host: String, _ port: Int, _ flags: Int32
  ) -> Result<[Address], SystemFailure> {
    var hints = addrinfo()
    hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
    hints.ai_flags = flags | AI_NUMERICSERV
    var first: UnsafeMutablePointer<addrinfo>?
    let code = getaddrinfo(host, String(port), &hints, &first)
    guard code == 0 else {
      let reason = String(cString: gai_strerror(code))
      return .failure(
        SystemFailure(
          .unavailable, "cannot resolve \(host): \(reason). Check the name, or use an IP address.",
          isTemporary: code == EAI_AGAIN
        ))
    }
    defer { freeaddrinfo(first) }
    var addresses: [Address] = []
    var next = first
    while let entry = next?.pointee {
      if let address = entry.ai_addr {
        let bytes = UnsafeRawBufferPointer(start: address, count: Int(entry.ai_addrlen))
        addresses.append(Address(family: entry.ai_family, bytes: Array(bytes)))
      }
      next = entry.ai_next
    }
    return .success(addresses)
  }
}
