import Environment
import Hosts

// The values of `Host` in bytes: their fields in order.

extension Command: WireValue {
  func write(to bytes: inout [UInt8]) {
    bytes.put(
      executable, arguments, Variables(environment), workingDirectory, Blob(input), outputLimit)
  }

  init(from reader: inout WireReader) throws(WireError) {
    self.init(
      try String(from: &reader), try [String](from: &reader),
      environment: try Variables(from: &reader).values,
      workingDirectory: try String?(from: &reader))
    input = try Blob(from: &reader).bytes
    outputLimit = max(0, try Int(from: &reader))
  }
}

extension Daemon: WireValue {
  func write(to bytes: inout [UInt8]) {
    bytes.put(executable, arguments, Variables(environment), workingDirectory, output)
  }

  init(from reader: inout WireReader) throws(WireError) {
    self.init(
      try String(from: &reader), try [String](from: &reader),
      environment: try Variables(from: &reader).values,
      workingDirectory: try String(from: &reader), output: try String(from: &reader))
  }
}

/// The variables of an environment, by name.
private struct Variables: WireValue {
  let values: [String: String]

  init(_ values: [String: String]) { self.values = values }

  func write(to bytes: inout [UInt8]) {
    values.sorted { $0.key < $1.key }.flatMap { [$0.key, $0.value] }.write(to: &bytes)
  }

  init(from reader: inout WireReader) throws(WireError) {
    let texts = try [String](from: &reader)
    guard texts.count.isMultiple(of: 2) else { throw WireError("a variable has no value") }
    let pairs = stride(from: 0, to: texts.count, by: 2).map { (texts[$0], texts[$0 + 1]) }
    values = Dictionary(pairs) { first, _ in first }
  }
}

extension CommandResult: WireValue {
  func write(to bytes: inout [UInt8]) {
    switch ending {
    case .exited(let status): bytes.put(0 as Int, status)
    case .signalled(let signal): bytes.put(1 as Int, signal)
    case .timedOut: bytes.put(2 as Int, 0 as Int32)
    }
    bytes.put(output, errors)
  }

  init(from reader: inout WireReader) throws(WireError) {
    let kind = try Int(from: &reader)
    let number = try Int32(from: &reader)
    let ending: Ending
    switch kind {
    case 0: ending = .exited(number)
    case 1: ending = .signalled(number)
    case 2: ending = .timedOut
    default: throw WireError("unknown kind of exit status")
    }
    self.init(
      ending: ending, output: try String(from: &reader), errors: try String(from: &reader))
  }
}

/// Without the host's name: each side has its own for it.
extension ProcessIdentity: WireValue {
  func write(to bytes: inout [UInt8]) {
    bytes.put(pid, startTicks, bootID)
  }

  init(from reader: inout WireReader) throws(WireError) {
    self.init(
      pid: try Int32(from: &reader), startTicks: try UInt64(from: &reader),
      bootID: try String(from: &reader))
  }
}

extension ProcessState: WireValue {
  private static let all: [ProcessState] = [.running, .stopped, .over]

  func write(to bytes: inout [UInt8]) {
    bytes.append(UInt8(Self.all.firstIndex(of: self) ?? 0))
  }

  init(from reader: inout WireReader) throws(WireError) {
    self = Self.all[Int(try reader.choice(below: UInt8(Self.all.count)))]
  }
}

extension MarkSearch: WireValue {
  func write(to bytes: inout [UInt8]) {
    bytes.put(directory, tokens, unseen)
  }

  init(from reader: inout WireReader) throws(WireError) {
    self.init(
      directory: try String(from: &reader), tokens: try [String](from: &reader),
      unseen: try Int(from: &reader))
  }
}

extension HostFacts: WireValue {
  func write(to bytes: inout [UInt8]) {
    bytes.put(kernel, processors, bootID, searchPath, release, processorModel, memoryBytes)
  }

  init(from reader: inout WireReader) throws(WireError) {
    self.init(
      kernel: try String(from: &reader), processors: try Int(from: &reader),
      bootID: try String(from: &reader), searchPath: try [String](from: &reader))
    release = try String?(from: &reader)
    processorModel = try String?(from: &reader)
    memoryBytes = try Int?(from: &reader)
  }
}

extension FileFacts: WireValue {
  func write(to bytes: inout [UInt8]) {
    bytes.put(path, size, isExecutable, names)
  }

  init(from reader: inout WireReader) throws(WireError) {
    self.init(
      path: try String(from: &reader), size: try Int(from: &reader),
      isExecutable: try Bool(from: &reader), names: try [String](from: &reader))
  }
}

extension FileSum: WireValue {
  func write(to bytes: inout [UInt8]) {
    bytes.put(size, checksum, UInt64(mode))
  }

  init(from reader: inout WireReader) throws(WireError) {
    self.init(
      size: try Int(from: &reader), checksum: try UInt64(from: &reader),
      mode: UInt32(truncatingIfNeeded: try UInt64(from: &reader)))
  }
}

extension FilePiece: WireValue {
  func write(to bytes: inout [UInt8]) {
    bytes.put(path, writer, start, Blob(self.bytes), whole)
  }

  init(from reader: inout WireReader) throws(WireError) {
    self.init(
      path: try String(from: &reader), writer: try UInt64(from: &reader),
      start: try reader.place(below: 1 << 60), bytes: try Blob(from: &reader).bytes,
      whole: try FileSum?(from: &reader))
  }
}

extension SocketPlace: WireValue {
  func write(to bytes: inout [UInt8]) {
    switch self {
    case .unix(let path): bytes.put(choice: 0, path)
    case .tcp(let address, let port): bytes.put(choice: 1, address, port)
    }
  }

  init(from reader: inout WireReader) throws(WireError) {
    self =
      try reader.choice(below: 2) == 0
      ? .unix(try String(from: &reader))
      : .tcp(try String(from: &reader), port: try Int(from: &reader))
  }
}

extension AnswerEnd: WireValue {
  func write(to bytes: inout [UInt8]) {
    switch self {
    case .hangUp: bytes.append(0)
    case .length(let place, let more): bytes.put(choice: 1, place, more)
    }
  }

  init(from reader: inout WireReader) throws(WireError) {
    self =
      try reader.choice(below: 2) == 0
      ? .hangUp
      : .length(at: try reader.place(below: 1 << 30), more: try reader.place(below: 1 << 30))
  }
}

extension SystemFailure: WireValue {
  private static let kinds: [Kind] = [.unavailable, .addressInUse, .timedOut, .failed]

  func write(to bytes: inout [UInt8]) {
    bytes.append(UInt8(Self.kinds.firstIndex(of: kind) ?? 3))
    description.write(to: &bytes)
  }

  init(from reader: inout WireReader) throws(WireError) {
    let kind = Self.kinds[Int(try reader.choice(below: UInt8(Self.kinds.count)))]
    self.init(kind, try String(from: &reader))
  }
}
