import Environment
import Hosts

/// What an agent is asked to do: the calls of `Host`, one by one, and two words about itself.
enum AgentRequest: Hashable, Sendable {
  /// The first request: who asks. The agent ends an earlier one that served the same client.
  case hello(client: UInt64)
  /// The last request: nobody will ask for answers again.
  case farewell
  case facts
  case run(Command, timeout: Duration)
  case spawn(Daemon)
  case signal(ProcessIdentity, Int32)
  case state(ProcessIdentity)
  case awaitExit([ProcessIdentity], timeout: Duration)
  case processes(marked: String)
  case marks(under: String)
  case write(FilePiece)
  case sum(String)
  case read(String, from: Int, limit: Int)
  case files([String])
  case makeDirectory(String, mode: Int)
  case remove(String)
  case accepts(String, port: Int, timeout: Duration)
  case exchange(Blob, SocketPlace, AnswerEnd, timeout: Duration)
  case claim(String, port: Int, whenFree: [Int])
  /// Gives back what the request with this id has claimed.
  case release(UInt64)
  case probe(directory: String, addresses: [String], port: Int)

  /// Whether it must not be done a second time. A claim ends with its agent and may be made again.
  var isOnce: Bool {
    switch self {
    case .run, .spawn, .signal, .exchange: true
    default: false
    }
  }

  /// Whether an agent that ends can wait for it: it takes no time, or is killed.
  var isShort: Bool {
    if case .exchange = self { false } else { isOnce }
  }

  /// How long the agent may take for it, if what takes no time to speak of may take as long as
  /// `usual`.
  func timeout(usual: Duration) -> Duration {
    switch self {
    case .run(_, let timeout), .awaitExit(_, let timeout), .accepts(_, _, let timeout),
      .exchange(_, _, _, let timeout):
      max(.zero, timeout)
    // A disk may have to read or write the whole file.
    case .write, .sum: usual * 6
    default: usual
    }
  }

  /// For people: what it is about.
  var title: String {
    switch self {
    case .hello, .farewell: "the handshake"
    case .facts: "host information"
    case .run(let command, _): "running \(command.executable)"
    case .spawn(let daemon): "starting \(daemon.executable)"
    case .signal(let process, let signal): "sending signal \(signal) to process \(process.pid)"
    case .state(let process): "the state of process \(process.pid)"
    case .awaitExit: "waiting for processes to exit"
    case .processes, .marks: "a search for processes"
    case .write(let piece): "writing \(piece.path)"
    case .sum(let path), .read(let path, _, _): "reading \(path)"
    case .files: "listing files"
    case .makeDirectory(let path, _): "creating \(path)"
    case .remove(let path): "removing \(path)"
    case .accepts(let address, let port, _): "a connection to \(address):\(port)"
    case .exchange(_, let place, _, _): "querying \(place)"
    case .claim(let address, let port, _): "claiming \(address):\(port)"
    case .release: "releasing an address"
    case .probe: "a health check"
    }
  }
}

extension AgentRequest: WireValue {
  func write(to bytes: inout [UInt8]) {
    switch self {
    case .hello(let client): bytes.put(choice: 0, client)
    case .farewell: bytes.put(choice: 1)
    case .facts: bytes.put(choice: 2)
    case .run(let command, let timeout): bytes.put(choice: 3, command, timeout)
    case .spawn(let daemon): bytes.put(choice: 4, daemon)
    case .signal(let process, let signal): bytes.put(choice: 5, process, signal)
    case .state(let process): bytes.put(choice: 6, process)
    case .awaitExit(let processes, let timeout): bytes.put(choice: 7, processes, timeout)
    case .processes(let token): bytes.put(choice: 8, token)
    case .marks(let directory): bytes.put(choice: 9, directory)
    case .write(let piece): bytes.put(choice: 10, piece)
    case .sum(let path): bytes.put(choice: 11, path)
    case .read(let path, let start, let limit): bytes.put(choice: 12, path, start, limit)
    case .files(let paths): bytes.put(choice: 13, paths)
    case .makeDirectory(let path, let mode): bytes.put(choice: 14, path, mode)
    case .remove(let path): bytes.put(choice: 15, path)
    case .accepts(let address, let port, let timeout): bytes.put(choice: 16, address, port, timeout)
    case .exchange(let request, let place, let end, let timeout):
      bytes.put(choice: 17, request, place, end, timeout)
    case .claim(let address, let port, let others): bytes.put(choice: 18, address, port, others)
    case .release(let claim): bytes.put(choice: 19, claim)
    case .probe(let directory, let addresses, let port):
      bytes.put(choice: 20, directory, addresses, port)
    }
  }

  init(from reader: inout WireReader) throws(WireError) {
    switch try reader.choice(below: 21) {
    case 0: self = .hello(client: try reader.next())
    case 1: self = .farewell
    case 2: self = .facts
    case 3: self = .run(try reader.next(), timeout: try reader.next())
    case 4: self = .spawn(try reader.next())
    case 5: self = .signal(try reader.next(), try reader.next())
    case 6: self = .state(try reader.next())
    case 7: self = .awaitExit(try reader.next(), timeout: try reader.next())
    case 8: self = .processes(marked: try reader.next())
    case 9: self = .marks(under: try reader.next())
    case 10: self = .write(try reader.next())
    case 11: self = .sum(try reader.next())
    case 12: self = .read(try reader.next(), from: try reader.next(), limit: try reader.next())
    case 13: self = .files(try reader.next())
    case 14: self = .makeDirectory(try reader.next(), mode: try reader.next())
    case 15: self = .remove(try reader.next())
    case 16:
      self = .accepts(try reader.next(), port: try reader.next(), timeout: try reader.next())
    case 17:
      self = .exchange(
        try reader.next(), try reader.next(), try reader.next(), timeout: try reader.next())
    case 18:
      self = .claim(try reader.next(), port: try reader.next(), whenFree: try reader.next())
    case 19: self = .release(try reader.next())
    default:
      self = .probe(
        directory: try reader.next(), addresses: try reader.next(), port: try reader.next())
    }
  }
}

extension WireReader {
  /// The next value, of the type that is wanted.
  mutating func next<Value: WireValue>() throws(WireError) -> Value { try Value(from: &self) }
}

/// A request on its way.
struct AgentCall {
  /// The client waits for no answer to a request with a lower id, and will not repeat one.
  var oldest: UInt64
  var request: AgentRequest
}

extension AgentCall: WireValue {
  func write(to bytes: inout [UInt8]) {
    bytes.put(oldest, request)
  }

  init(from reader: inout WireReader) throws(WireError) {
    oldest = try reader.next()
    request = try reader.next()
  }
}
