package import Environment

/// A machine on which processes of a run live: this one, or one at the other end of a connection.
///
/// Everything that a system does to the machines of its nodes goes through here, so that it is
/// written once. That no such process or file is there is an answer; `SystemFailure` is thrown when
/// the host refuses, or cannot be asked. Every wait has a timeout and takes place on the host: a
/// task that is cancelled goes on with it. Each call may be a message to another machine, so that
/// questions about many things are one call.
///
/// Nothing is done twice for one call, and no call returns as if something were done that is not
/// known to be. Where nobody knows, `run`, `spawn`, `signal` and `exchange` throw, and say so: who
/// makes them again has to look first.
package protocol Host: CommandHost {
  /// What it is.
  func facts() async throws(SystemFailure) -> HostFacts

  /// Starts a daemon and returns at once; throws `unavailable` if there is no such program.
  func spawn(_ daemon: Daemon) async throws(SystemFailure) -> ProcessIdentity
  /// Sends a signal, never to a later process with the same number; false if it is over.
  @discardableResult
  func signal(_ identity: ProcessIdentity, _ signal: Int32) async throws(SystemFailure) -> Bool
  /// What the process does now.
  func state(of identity: ProcessIdentity) async throws(SystemFailure) -> ProcessState
  /// Waits until all these processes are over, and returns those that are not after `timeout`.
  func awaitExit(
    of identities: [ProcessIdentity], timeout: Duration
  ) async throws(SystemFailure) -> [ProcessIdentity]
  /// The running processes of this user whose environment carries `STOAT_RUN=token`, by number.
  func processes(marked token: String) async throws(SystemFailure) -> [ProcessIdentity]
  /// The marks of this user's processes that work in a directory: that name something in it in
  /// their arguments or environment, or write there.
  func marks(under directory: String) async throws(SystemFailure) -> MarkSearch
  /// Writes a piece of a file; with the last one the file takes the place of an earlier one, if it
  /// is whole.
  func write(_ piece: FilePiece) async throws(SystemFailure)
  /// What a file holds now; nil if it cannot be read.
  func sum(of path: String) async throws(SystemFailure) -> FileSum?
  /// A file's bytes from byte `start` on, at most `limit` of them; nil if it cannot be read.
  func read(_ path: String, from start: Int, limit: Int) async throws(SystemFailure) -> [UInt8]?
  /// What lies at each of these paths; nil where nothing does.
  func files(at paths: [String]) async throws(SystemFailure) -> [FileFacts?]
  /// Makes a directory with these permissions, and those above it; one that is there already is
  /// fine.
  func makeDirectory(_ path: String, mode: UInt32) async throws(SystemFailure)
  /// Removes a file or a directory with everything in it; what cannot be removed is left.
  func remove(_ path: String) async throws(SystemFailure)
  /// Whether a connection from the host to a numeric address is accepted within `timeout`.
  func accepts(
    _ address: String, port: Int, timeout: Duration
  ) async throws(SystemFailure) -> Bool
  /// Where the controller connects to reach what listens at a numeric address of the host: that
  /// very address, or one of the controller's own machine that leads there.
  func entrance(
    to address: String, port: Int
  ) async throws(SystemFailure) -> (address: String, port: Int)
  /// Connects from the host to a socket, sends `request` and returns the answer. Throws `timedOut`
  /// if it is not whole within `timeout`, and `failed` if nobody listens or the other side hangs up
  /// before.
  func exchange(
    _ request: [UInt8], with socket: SocketPlace, until end: AnswerEnd, timeout: Duration
  ) async throws(SystemFailure) -> [UInt8]
  /// Listens at a numeric address of the host until the claim is released, so that nobody else can
  /// have it. Throws `addressInUse`, with who has it, if it is taken, or if one of the ports
  /// `others` is at any address.
  func claim(
    _ address: String, port: Int, whenFree others: [Int]
  ) async throws(SystemFailure) -> AddressClaim
}

/// A machine that runs short commands.
package protocol CommandHost: Sendable {
  /// The name by which undos and messages know the host; `HostName.controller` for the machine of
  /// the controller.
  var name: String { get }

  /// Runs a command to its end, at most for `timeout`; being killed then is a result.
  func run(_ command: Command, timeout: Duration) async throws(SystemFailure) -> CommandResult
}

/// What hosts are called.
package enum HostName {
  /// The machine that the controller runs on.
  package static let controller = "local"
}

/// What a host is.
package struct HostFacts: Hashable, Sendable {
  /// E.g. `Linux 6.1.0 x86_64`.
  package var kernel: String
  /// How many processors are there for its processes.
  package var processors: Int
  /// The kernel's boot id: another one after every boot.
  package var bootID: String
  /// The directories in which its user's programs are looked for, in order.
  package var searchPath: [String]
  /// The operating system, e.g. `Debian GNU/Linux 12 (bookworm)`; nil if it does not say.
  package var release: String?
  /// What the first processor calls itself; nil if it does not say.
  package var processorModel: String?
  /// How much memory the kernel has to give away, in bytes; nil if it does not say.
  package var memoryBytes: Int?

  /// Facts, without those that a host may not say.
  package init(kernel: String, processors: Int, bootID: String, searchPath: [String]) {
    self.kernel = kernel
    self.processors = processors
    self.bootID = bootID
    self.searchPath = searchPath
  }
}

/// What lies at a path.
package struct FileFacts: Hashable, Sendable {
  /// Where it really lies: the path with all links followed.
  package var path: String
  /// How many bytes a file has.
  package var size: Int
  /// Whether it is a file that the host's user may execute.
  package var isExecutable: Bool
  /// The names in a directory, in alphabetical order; none for a file.
  package var names: [String]

  /// Facts.
  package init(path: String, size: Int, isExecutable: Bool, names: [String]) {
    self.path = path
    self.size = size
    self.isExecutable = isExecutable
    self.names = names
  }
}

/// What a process does.
package enum ProcessState: Hashable, Sendable {
  /// It runs, or waits for something.
  case running
  /// It stands still after SIGSTOP.
  case stopped
  /// It has ended, or it never was on this host.
  case over
}
