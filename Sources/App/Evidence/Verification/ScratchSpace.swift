import Program
import Environment
import Glibc
import Hosts
import Locks

/// Private temporary directories. Those that remain are removed when the process exits.
package enum ScratchSpace {
  private struct State: Sendable {
    var directories: [String] = []
    var hasExitHandler = false
  }

  private static let state = Lock(State())

  /// Creates an empty directory that only this user can enter.
  package static func make() throws -> String {
    let places = [getenv("TMPDIR").map { String(cString: $0) }, "/tmp", "."].compactMap(\.self)
    for place in places where !place.isEmpty {
      var template = Array("\(Paths.absolute(place))/stoat-bundle-XXXXXX".utf8CString)
      let path = template.withUnsafeMutableBufferPointer { name -> String? in
        name.baseAddress.flatMap { mkdtemp($0) }.map { String(cString: $0) }
      }
      guard let path else { continue }
      let isFirst = state.withLock { state -> Bool in
        let isFirst = !state.hasExitHandler
        state.hasExitHandler = true
        state.directories.append(path)
        return isFirst
      }
      if isFirst { _ = atexit { ScratchSpace.removeAll() } }
      return path
    }
    throw SystemFailure(
      .failed, "cannot create a temporary directory; set TMPDIR to a writable directory")
  }

  package static func remove(_ path: String) {
    // After an interrupt, another thread may still be unpacking into it.
    for _ in 0..<10 where access(path, F_OK) == 0 { LocalHost().remove(path) }
    state.withLock { state in state.directories.removeAll { $0 == path } }
  }

  private static func removeAll() {
    let directories = state.withLock { $0.directories }
    for path in directories { remove(path) }
  }
}
