import Environment
import Hosts

@testable import Agent

/// Values of everything that goes over the wire, drawn from a seed.
struct Samples {
  private var draws: SeededGenerator

  init(seed: UInt64) { draws = SeededGenerator(seed: seed) }

  mutating func requests() -> [AgentRequest] {
    [
      .hello(client: draws.next()), .farewell, .facts,
      .run(command(), timeout: .nanoseconds(number())), .spawn(daemon()),
      .signal(process(), Int32(truncatingIfNeeded: number())), .state(process()),
      .awaitExit(list { $0.process() }, timeout: .seconds(3)), .processes(marked: text()),
      .marks(under: text()), .write(piece()), .sum(text()),
      .read(text(), from: number(), limit: number()), .files(list { $0.text() }),
      .makeDirectory(text(), mode: 0o755), .remove(text()),
      .accepts(text(), port: number(), timeout: .milliseconds(7)),
      .exchange(Blob(bytes()), .unix(text()), .hangUp, timeout: .seconds(1)),
      .exchange(
        Blob(bytes()), .tcp(text(), port: number()), .length(at: 2, more: 6), timeout: .zero),
      .claim(text(), port: number(), whenFree: list { $0.number() }), .release(draws.next()),
      .probe(directory: text(), addresses: list { $0.text() }, port: number()),
    ]
  }

  mutating func answers() -> [AgentAnswer] {
    var facts = HostFacts(
      kernel: text(), processors: number(), bootID: text(), searchPath: list { $0.text() })
    facts.memoryBytes = number()
    facts.release = text()
    let file = FileFacts(
      path: text(), size: number(), isExecutable: true, names: list { $0.text() })
    let failures: [SystemFailure.Kind] = [.unavailable, .addressInUse, .timedOut, .failed]
    let endings: [CommandResult.Ending] = [
      .exited(Int32(truncatingIfNeeded: number())), .signalled(9), .timedOut,
    ]
    let states: [ProcessState] = [.running, .stopped, .over]
    return failures.map { .failure(SystemFailure($0, text())) }
      + endings.map { .result(CommandResult(ending: $0, output: text(), errors: text())) }
      + states.map { .state($0) } + [
        .done, .unknown, .memory(text()), .facts(facts), .processes(list { $0.process() }),
        .marks(MarkSearch(directory: text(), tokens: list { $0.text() }, unseen: number())),
        .bytes(nil), .bytes(Blob(bytes())), .sum(nil), .sum(FileSum(bytes(), mode: 0o640)),
        .files([nil, file, nil]), .flag(true), .flag(false), .claim(draws.next()),
        .probe(HostProbe(freeBytes: number(), reached: list { $0.text() }, foreignKills: number())),
      ]
  }

  private mutating func number() -> Int {
    Int(truncatingIfNeeded: draws.next() >> draws.draw(below: 64))
  }

  private mutating func bytes() -> [UInt8] {
    (0..<draws.index(of: 40)).map { _ in UInt8(truncatingIfNeeded: draws.next()) }
  }

  private mutating func text() -> String { String(decoding: bytes(), as: UTF8.self) }

  private mutating func list<Element>(_ element: (inout Samples) -> Element) -> [Element] {
    (0..<draws.index(of: 4)).map { _ in element(&self) }
  }

  private mutating func process() -> ProcessIdentity {
    ProcessIdentity(
      pid: Int32(truncatingIfNeeded: number()), startTicks: draws.next(), bootID: text())
  }

  private mutating func command() -> Command {
    var command = Command(
      text(), list { $0.text() }, environment: [text(): text(), "A": text()],
      workingDirectory: draws.chance(Ratio(1, in: 2)) ? text() : nil,
      outputLimit: draws.index(of: 1 << 30))
    command.input = bytes()
    return command
  }

  private mutating func daemon() -> Daemon {
    Daemon(
      text(), list { $0.text() }, environment: ["B": text()], workingDirectory: text(),
      output: text())
  }

  private mutating func piece() -> FilePiece {
    FilePiece(
      path: text(), writer: draws.next(), start: draws.index(of: 1 << 40), bytes: bytes(),
      whole: draws.chance(Ratio(1, in: 2)) ? FileSum(bytes(), mode: 0o755) : nil)
  }
}
