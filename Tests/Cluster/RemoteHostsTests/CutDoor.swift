import Environment
import Glibc
import Hosts
import TestSupport

/// A second address of an sshd, behind which connections are cut.
final class CutDoor: Sendable {
  /// The port at 127.0.0.1.
  let port: Int
  /// What carries the bytes.
  let line: CutLine
  private let listener: Int32

  /// The nth connection is cut at the nth of `cuts`.
  init(to server: SSHServer, _ cuts: [CutLine.Cut]) throws {
    let (target, line) = (server.port, CutLine(cuts))
    let listener = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    var address = Self.address(port: 0)
    var size = socklen_t(MemoryLayout<sockaddr_in>.size)
    let isThere = withUnsafeMutablePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        bind(listener, $0, size) == 0 && listen(listener, 64) == 0
          && getsockname(listener, $0, &size) == 0
      }
    }
    guard isThere else { throw SystemFailure(.failed, "no door: errno \(errno)") }
    port = Int(UInt16(bigEndian: address.sin_port))
    self.line = line
    self.listener = listener
    let isOpen = startOwnThread {
      while true {
        let client = accept(listener, nil, nil)
        if client < 0 { break }
        let isStarted = startOwnThread {
          let server = Self.connected(to: target)
          line.connect(client, server) {
            close(client)
            close(server)
          }
        }
        if !isStarted { close(client) }
      }
      close(listener)
    }
    guard isOpen else { throw SystemFailure(.failed, "no thread") }
  }

  deinit { shutdown(listener, Int32(SHUT_RDWR)) }

  private static func address(port: Int) -> sockaddr_in {
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_addr.s_addr = UInt32(0x7f00_0001).bigEndian
    address.sin_port = UInt16(port).bigEndian
    return address
  }

  private static func connected(to port: Int) -> Int32 {
    let descriptor = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    var address = address(port: port)
    withUnsafeMutablePointer(to: &address) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
        _ = Glibc.connect(descriptor, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
      }
    }
    return descriptor
  }
}
