import Environment
import Glibc
import Hosts

/// A socket of the test that serves one who connects: it sends some bytes in two parts, and waits
/// for the end of what it is sent.
enum OneAnswer {
  /// Listens at `path`, or without one at a free port of 127.0.0.1, until somebody has connected.
  static func serve(_ answer: String, at path: String? = nil) throws -> SocketPlace {
    let descriptor: Int32
    let place: SocketPlace
    if let path {
      descriptor = UnixSocket.make(nonBlocking: false)
      try check(UnixSocket.withAddress(of: path) { bind(descriptor, $0, $1) })
      place = .unix(path)
    } else {
      descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
      place = .tcp("127.0.0.1", port: try bindAnyPort(descriptor))
    }
    try check(listen(descriptor, 1))
    let bytes = Array(answer.utf8)
    let hasThread = startOwnThread {
      let client = accept(descriptor, nil, nil)
      close(descriptor)
      for part in [bytes.prefix(bytes.count / 2), bytes.dropFirst(bytes.count / 2)] {
        send(client, Array(part), part.count, Int32(MSG_NOSIGNAL))
        usleep(20_000)
      }
      var byte: UInt8 = 0
      while recv(client, &byte, 1, 0) > 0 {}
      close(client)
    }
    if !hasThread { throw SystemFailure(.failed, "no thread for a listener") }
    return place
  }

  private static func check(_ result: Int32) throws {
    if result != 0 { throw SystemFailure(.failed, "no listener: error \(errno)") }
  }

  private static func bindAnyPort(_ descriptor: Int32) throws -> Int {
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_addr.s_addr = UInt32(0x7F00_0001).bigEndian
    var size = socklen_t(MemoryLayout<sockaddr_in>.size)
    try withUnsafeMutablePointer(to: &address) { pointer in
      try pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { raw in
        try check(bind(descriptor, raw, size))
        try check(getsockname(descriptor, raw, &size))
      }
    }
    return Int(UInt16(bigEndian: address.sin_port))
  }
}
