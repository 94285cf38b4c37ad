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
  case probe(HostProbe)
}

extension AgentAnswer: WireValue {
  func write(to bytes: inout [UInt8]) {
    switch self {
    case .done: bytes.append(0)
    case .failure(let failure): bytes.put(choice: 1, failure)
    case .unknown: bytes.append(2)
    case .memory(let memory): bytes.put(choice: 3, memory)
    case .facts(let facts): bytes.put(choice: 4, facts)
    case .result(let result): bytes.put(choice: 5, result)
    case .processes(let processes): bytes.put(choice: 6, processes)
    case .state(let state): bytes.put(choice: 7, state)
    case .marks(let marks): bytes.put(choice: 8, marks)
    case .bytes(let blob): bytes.put(choice: 9, blob)
    case .sum(let sum): bytes.put(choice: 10, sum)
    case .files(let files): bytes.put(choice: 11, files)
    case .flag(let flag): bytes.put(choice: 12, flag)
    case .claim(let claim): bytes.put(choice: 13, claim)
    case .probe(let probe):
      bytes.put(choice: 14, probe.freeBytes, probe.reached, probe.foreignKills)
    }
  }

  init(from reader: inout WireReader) throws(WireError) {
    switch try reader.choice(below: 15) {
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
    case 13: self = .claim(try reader.next())
    default:
      self = .probe(
        HostProbe(
          freeBytes: try reader.next(), reached: try reader.next(), foreignKills: try reader.next())
      )
    }
  }
}
