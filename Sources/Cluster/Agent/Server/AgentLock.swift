import Environment
import Glibc
import Hosts

/// Keeps a second agent from serving the same client: what the first one was at is over when the
/// second one says what came of it.
struct AgentLock {
  /// How long an agent may take to end in order, and then to be killed.
  private static let graces: [(signal: Int32, time: Duration)] = [
    (SIGTERM, .seconds(3)), (SIGKILL, .seconds(5)),
  ]

  /// How long the agent of a run that is over may take to end.
  private static let longestEnd = Duration.seconds(5)
  /// In seconds: a day.
  private static let longestAway = 86_400

  private let path: String
  private let descriptor: Int32

  /// Takes the lock at `path`; ends the agent that has it, and the commands that it left.
  init(at path: String) throws(SystemFailure) {
    self.path = path
    descriptor = try Self.locked(path)
    Self.endCommandsOfLast(LocalHost().read(path, from: 0, limit: 200) ?? [])
    let own = Array("\(getpid()) \(getsid(0)) \(Self.boot)".utf8)
    guard ftruncate(descriptor, 0) == 0,
      pwrite(descriptor, own, own.count, 0) == own.count || errno == ENOSPC
    else {
      throw Self.failure("write", path)
    }
  }

  /// Takes a lock that all clients want, for as long as this program runs. Throws `addressInUse` if
  /// an agent of another client has it.
  static func takeAlone(_ path: String) throws(SystemFailure) {
    let descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw failure("open", path) }
    let deadline = ContinuousClock.now + longestEnd
    repeat {
      if flock(descriptor, LOCK_EX | LOCK_NB) == 0 { return }
      usleep(20_000)
    } while ContinuousClock.now < deadline
    close(descriptor)
    throw SystemFailure(
      .addressInUse,
      "another run is using the same directory: \(path) is locked. Wait for that run to finish, or "
        + "use another directory on this host")
  }

  /// Removes the lock's file; the lock itself ends with the program.
  func remove() { unlink(path) }

  /// Removes the files of clients that no agent serves and that were away for longer than a client
  /// can be; or all that no agent serves, if this one has the directory alone: what those clients
  /// had there is somebody else's now.
  static func removeOld(in directory: String, isAlone: Bool = false) {
    let away = isAlone ? -1 : longestAway
    for name in LocalHost().directoryEntries(directory)
    where name.hasPrefix("agent-") && name.hasSuffix(".lock") {
      let path = "\(directory)/\(name)"
      let journal = "\(path.dropLast(".lock".count)).journal"
      var information = stat()
      let descriptor = open(path, O_RDWR | O_CLOEXEC)
      guard descriptor >= 0 else { continue }
      if flock(descriptor, LOCK_EX | LOCK_NB) == 0,
        stat(journal, &information) != 0 || information.st_mtim.tv_sec < time(nil) - away
      {
        RequestJournal.remove(journal)
        unlink(path)
      }
      close(descriptor)
    }
  }

  private static var boot: String { (try? LocalHost().facts().bootID) ?? "" }

  private static func locked(_ path: String) throws(SystemFailure) -> Int32 {
    for (signal, time) in [(0, .zero)] + graces {
      let deadline = ContinuousClock.now + time
      var isTold = signal == 0
      repeat {
        let descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw failure("open", path) }
        if flock(descriptor, LOCK_EX | LOCK_NB) == 0, isAt(path, descriptor) { return descriptor }
        close(descriptor)
        if !isTold, let holder = numbers(in: path).first, holder != getpid() {
          isTold = kill(holder, signal) == 0
        }
        usleep(2000)
      } while ContinuousClock.now < deadline
    }
    throw SystemFailure(
      .failed,
      "this client's previous agent is still running as process \(numbers(in: path).first ?? 0). "
        + "Stop that process.")
  }

  /// An agent that ends in order removes the file on which another one may wait.
  private static func isAt(_ path: String, _ descriptor: Int32) -> Bool {
    var (here, there) = (stat(), stat())
    return fstat(descriptor, &here) == 0 && stat(path, &there) == 0 && here.st_ino == there.st_ino
  }

  /// A killed agent could not end its commands. They are found by its session, which has its number
  /// as long as one of them is there; if another process has that number now, none is.
  private static func endCommandsOfLast(_ text: [UInt8]) {
    let words = String(decoding: text, as: UTF8.self).split(separator: " ")
    guard words.count == 3, let process = Int32(words[0]), words[0] == words[1], words[2] == boot,
      LocalHost().identity(of: process) == nil
    else { return }
    LocalHost().endCommands(of: process)
  }

  private static func numbers(in path: String) -> [Int32] {
    (LocalHost().readText(path) ?? "").split(separator: " ").compactMap { Int32($0) }
  }

  private static func failure(_ action: String, _ path: String) -> SystemFailure {
    SystemFailure(.failed, "could not \(action) \(path): \(systemMessage())")
  }
}
