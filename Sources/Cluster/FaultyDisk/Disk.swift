import DiskControl
import Glibc
import Locks

/// The files and the faults of one mount, shared by the request threads and the control port.
///
/// A change passes the faults and takes effect under one lock, so none follows a freeze. Requests
/// wait outside the lock.
///
/// Durability belongs to the inode, whatever the descriptors, links and renames. Files bypass the
/// page cache, so that dropped data cannot come back from it. In a torn file, an unsynced
/// truncation either survives or is lost with all other unsynced changes. The kernel locks a file
/// during a write or sync, so a delayed one also delays other writes to it.
final class Disk: Sendable {
  struct State {
    var inodes: InodeTable
    var faults = ActiveFaults()
    var counters = DiskStatus()

    mutating func requireSpace() throws(Errno) {
      guard faults.isFull else { return }
      counters.noSpaceErrors += 1
      throw Errno(ENOSPC)
    }

    mutating func injectIOError(if isDue: Bool) throws(Errno) {
      guard isDue else { return }
      counters.ioErrors += 1
      throw Errno(EIO)
    }

    mutating func sync(_ id: InodeID) {
      inodes.sync(id)
      counters.syncs += 1
    }
  }

  /// A request on its way past the faults.
  private struct Admission {
    let access: Access
    var arrival: (time: ContinuousClock.Instant, powerLosses: Int)?
    var wasDelayed = false

    /// Nil if the request may proceed, or else how long to wait before asking again.
    mutating func pause(_ state: inout State) throws(Errno) -> Duration? {
      if let arrival, arrival.powerLosses != state.counters.powerLosses { throw Errno(EIO) }
      let delay = state.faults.delay(of: access)
      if state.faults.isFrozen || delay > .zero {
        let since = arrival?.time ?? .now
        if arrival == nil { state.counters.waiting += 1 }
        arrival = (since, state.counters.powerLosses)
        if state.faults.isFrozen { return Disk.pollInterval }
        if !wasDelayed { state.counters.delayed += 1 }
        wasDelayed = true
        let remaining = since + delay - .now
        if remaining > .zero { return min(remaining, Disk.pollInterval) }
      }
      try state.injectIOError(if: state.faults.failsWithIOError(access))
      if access.contains(.allocate) { try state.requireSpace() }
      return nil
    }
  }

  private static let pollInterval = Duration.milliseconds(10)

  private let state: Lock<State>

  /// A disk over the directory that `root` is open on.
  init(root: Int32) { state = Lock(State(inodes: InodeTable(root: root))) }

  /// Runs a request that never waits.
  func inspect<Value: Sendable>(
    _ body: (inout State) throws(Errno) -> Value
  ) throws(Errno) -> Value {
    try state.withLock { state throws(Errno) in try body(&state) }
  }

  /// Runs a change or a sync once the faults allow it. Blocks until then, or until `isAbandoned`.
  func perform<Value: Sendable>(
    _ access: Access, isAbandoned: () -> Bool, _ body: (inout State) throws(Errno) -> Value
  ) throws(Errno) -> Value {
    var admission = Admission(access: access)
    defer { if admission.arrival != nil { state.withLock { $0.counters.waiting -= 1 } } }
    while true {
      var pause = Duration.zero
      let result = try inspect { state throws(Errno) -> Value? in
        guard let wait = try admission.pause(&state) else { return try body(&state) }
        pause = wait
        return nil
      }
      if let result { return result }
      usleep(UInt32(pause / .microseconds(1)) + 1)
      if isAbandoned() { throw Errno(EINTR) }
    }
  }

  /// Executes a command. Also returns the inodes that the kernel must no longer cache.
  func execute(_ command: DiskCommand) throws(Errno) -> (status: DiskStatus, stale: [InodeID]) {
    try inspect { state throws(Errno) in
      var stale: [InodeID] = []
      switch command {
      case .freeze: state.faults.isFrozen = true
      case .powerLoss(let seed):
        stale = Array(state.inodes.unsynced)
        let dropped = try state.inodes.losePower(tearSeed: seed)
        state.counters.droppedFiles = dropped.files
        state.counters.droppedBytes = dropped.bytes
        state.counters.powerLosses += 1
        state.faults.isFrozen = false
      case .slow(let sync, let write): state.faults.delays = (sync, write)
      case .full: state.faults.isFull = true
      case .error(let scope): state.faults.errors = scope
      case .clear(let fault): state.faults.clear(fault)
      case .sync:
        guard !state.faults.isFrozen else { throw Errno(EBUSY) }
        state.inodes.syncAll()
      case .status, .shutdown: break
      }
      var status = state.counters
      status.faults = state.faults.list
      status.unsyncedFiles = state.inodes.unsynced.count
      status.writebacks = state.inodes.writebacks
      return (status, stale)
    }
  }
}
