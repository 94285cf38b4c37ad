import Glibc
import Hosts
import SSH

extension SSHProcess {
  /// Writes all bytes to the program's input, ends it, and returns how many were taken.
  func feed(_ bytes: [UInt8]) async -> Int {
    let descriptor = descriptor
    return await onOwnThread {
      var sent = 0
      while sent < bytes.count {
        let count = bytes.withUnsafeBytes {
          send(
            descriptor, $0.baseAddress?.advanced(by: sent), bytes.count - sent, Int32(MSG_NOSIGNAL))
        }
        guard count > 0 else { break }
        sent += count
      }
      shutdown(descriptor, Int32(SHUT_WR))
      return sent
    }
  }

  /// Reads the program's output to its end, or until `limit` bytes have come.
  func read(limit: Int = .max) async -> [UInt8] {
    let descriptor = descriptor
    return await onOwnThread {
      var bytes: [UInt8] = []
      var buffer = [UInt8](repeating: 0, count: 1 << 18)
      while bytes.count < limit {
        let count = recv(descriptor, &buffer, min(buffer.count, limit - bytes.count), 0)
        guard count > 0 else { break }
        bytes += buffer[..<count]
      }
      return bytes
    }
  }
}

extension SSHProcess {
  /// Reads the program's output to its end and returns how much there was.
  func skim() async -> Int {
    let descriptor = descriptor
    return await onOwnThread {
      var total = 0
      var buffer = [UInt8](repeating: 0, count: 1 << 18)
      while true {
        let count = recv(descriptor, &buffer, buffer.count, 0)
        guard count > 0 else { return total }
        total += count
      }
    }
  }
}
