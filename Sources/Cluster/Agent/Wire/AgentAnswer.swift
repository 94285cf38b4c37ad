import Environment
import Hosts

/// What came of a request.
enum AgentAnswer: Hashable, Sendable {
  /// It is done, and there is nothing to say.
  case done
  /// It could not be done.
  case failure(SystemFailure)
  /// An earlier agent has begun it, and nobody knows what came of it.
  case unknown
  /// To `hello`: what the agent remembers of this client's requests; another text means that it has
  /// forgotten.
  case memory(String)
  case facts(HostFacts)
  case result(CommandResult)
  case processes([ProcessIdentity])
  case state(ProcessState)
  case marks(MarkSearch)
  case bytes(Blob?)
  case sum(FileSum?)
  case files([FileFacts?])
  case flag(Bool)
  /// An address is claimed, under the id of the request.
  case claim(UInt64)
}

extension AgentAnswer: WireValue {
  func write(to bytes: inout [UInt8]) {
    switch self {
    case .done: bytes.append(0)
    case .failure(let failure): put(1, failure, to: &bytes)
    case .unknown: bytes.append(2)
    case .memory(let memory): put(3, memory, to: &bytes)
    case .facts(let facts): put(4, facts, to: &bytes)
    case .result(let result): put(5, result, to: &bytes)
    case .processes(let processes): put(6, processes, to: &bytes)
    case .state(let state): put(7, state, to: &bytes)
    case .marks(let marks): put(8, marks, to: &bytes)
    case .bytes(let blob): put(9, blob, to: &bytes)
    case .sum(let sum): put(10, sum, to: &bytes)
    case .files(let files): put(11, files, to: &bytes)
    case .flag(let flag): put(12, flag, to: &bytes)
    case .claim(let claim): put(13, claim, to: &bytes)
    }
  }

  private func put(_ number: UInt8, _ value: some WireValue, to bytes: inout [UInt8]) {
    bytes.append(number)
    value.write(to: &bytes)
  }

  init(from reader: inout WireReader) throws(WireError) {
    switch try reader.choice(below: 14) {
    case 0: self = .done
    case 1: self = .failure(try reader.next())
    case 2: self = .unknown
    case 3: self = .memory(try reader.next())
    case 4: self = .facts(try reader.next())
    case 5: self = .result(try reader.next())
    case 6: self = .processes(try reader.next())
    case 7: self = .state(try reader.next())
    case 8: self = .marks(try reader.next())
    case 9: self = .bytes(try reader.next())
    case 10: self = .sum(try reader.next())
    case 11: self = .files(try reader.next())
    case 12: self = .flag(try reader.next())
    default: self = .claim(try reader.next())
    }
  }
}
