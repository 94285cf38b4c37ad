@testable import Execution
import Harness
import Nightly
import TestNeeds
import TestSupport
import Testing

@testable import Planning
@testable import Program

@Suite(.needs(.processes)) struct CellResolutionTests {
  private static let mine = """
    name: mine
    summary: Kill the leader.
    tail: 2s
    steps:
      - {at: 1s, fault: kill, target: leader}
      - {after: 1s, fault: start, target: step 0}
    """

  private static let example = """
    budget: 10m
    seeds: 2
    matrix:
      system: [embedded]
      scenario: [kill-leader, mine.yaml]
      nodes: [3, 5]

    """

  private let directory: ScratchDirectory

  init() throws {
    directory = try ScratchDirectory()
    try directory.write("mine.yaml", Self.mine)
  }

  private func cells(_ yaml: String) async throws -> [RunnableCell] {
    try await resolvedMatrix(at: directory.write("night.yaml", yaml)).cells
  }

  private func ids(_ yaml: String) async throws -> Set<CellID> {
    Set(try await cells(yaml).map(\.cell.id))
  }

  @Test func cellsAreLabelledAndTheirCommandsMakeTheSameSpec() async throws {
    let found = try await cells(Self.example)
    let labels = [
      "kill-leader, embedded, nodes 3", "kill-leader, embedded, nodes 5",
      "mine.yaml, embedded, nodes 3", "mine.yaml, embedded, nodes 5",
    ]
    #expect(found.map(\.cell.label) == labels)
    for cell in found {
      let job = try cell.job(77)
      let words = try #require(ShellCommands.find(inShell: job.reproduce).first)
      let again = try await specOfCompare(Array(words.dropFirst(2)))
      #expect(words.prefix(2) == ["stoat", "compare"])
      #expect(job.spec.plan.seed == 77)
      #expect(job.spec == again)
      #expect(words.contains("--check-liveness"))
    }
  }

  @Test(arguments: ["verdict", "mirrored:lost>0 quorum:valid"])
  func aCellsCommandKeepsItsExpectation(expectation: String) async throws {
    let found = try await cells(Self.example + "options: {expect: '\(expectation)'}\n")
    let command = try #require(found.first).job(77).reproduce
    let words = try #require(ShellCommands.find(inShell: command).first)
    #expect(Array(words.drop { $0 != "--expect" }) == ["--expect", expectation])
  }

  @Test func idsSurviveMovingReorderingAndOtherEncodings() async throws {
    let original = try await ids(Self.example)
    let elsewhere = try ScratchDirectory()
    try elsewhere.write("renamed.yaml", Self.mine)
    let lines = [
      "\u{FEFF}options: {system: embedded, keep_data: true, net_octet: 9}", "matrix:",
      "  nodes: [7, 5, null]", "  schedule: [renamed.yaml, Kill_Leader]",
    ]
    let path = try elsewhere.write("other.yaml", lines.joined(separator: "\r\n"))
    let moved = try await resolvedMatrix(at: path).cells.map(\.cell.id)
    withExtendedLifetime(elsewhere) {}
    #expect(original.count == 4)
    #expect(moved.count == 6)
    #expect(original.isSubset(of: moved))
  }

  static let counts: [(String, Int)] = [
    ("nodes: [3, null, 3]", 1), ("plant-bug: [[M1, M4], [m4, m1]]", 1),
    ("plant-bug: [null, M1]", 2), ("expect: [null, verdict, 'quorum:lost=0']", 3),
    ("client: [stoat, rabbitmq-c]", 2), ("set: {prefetch: [1, 2]}", 2),
    ("kinds: [[quorum], [classic, quorum]]", 2), ("no-control: [true, false]", 2),
  ]

  @Test(arguments: counts)
  func onlyEqualConfigurationsAreMerged(axis: String, count: Int) async throws {
    let found = try await cells("matrix: {system: embedded, scenario: mine.yaml, \(axis)}")
    #expect(Set(found.map(\.cell.id)).count == count)
    #expect(Set(found.map(\.cell.label)).count == found.count)
  }

  @Test func allSkipsWhatCannotRunAndTheDryRunListsIt() async throws {
    let path = try directory.write("night.yaml", "matrix: {system: embedded, scenario: all}")
    let (file, cells, skipped) = try await resolvedMatrix(at: path)
    let labels = cells.map(\.cell.label)
    #expect(labels.contains("kill-leader, embedded"))
    #expect(!labels.contains("rolling-upgrade, embedded"))
    #expect(skipped.contains { $0.hasPrefix("rolling-upgrade: ") })
    let planner = try NightPlanner(file: file, cells: cells, canary: Canary.cell())
    let id = try #require(NightID("one"))
    let plan = planner.plan(id: id, started: 0, open: [])
    let text = try DryRun.text(plan: plan, cells: cells, jobs: 2, shard: nil, skipped: skipped)
    #expect((labels + skipped).allSatisfy { text.contains($0) })
    #expect(text.contains("\(cells.count) cells, \(cells.count) runs"))
  }

  /// The third line of a file, and a part of its error.
  static let mistakes: [(String, String)] = [
    ("  nodes: [3, many]", "'many'"), ("  nodes: [3, 12]", "1 to 9"), ("  load: 10", "expected"),
    ("  mirrors: [2, 4]", "add it to exclude"), ("  kinds: quorom", "did you mean"),
    ("  scenario: absent.yaml", "absent.yaml"), ("  scenario: cold-upgrade", "upgrade"),
    ("  hosts: absent.yaml", "absent.yaml"), ("  expect: 'quorum:lots=0'", "--expect"),
    ("  plant-bug: M999", "unknown planted bug"), ("  khepri: true", "--khepri"),
    ("  set: {prefech: 1}", "prefetch"), ("options: {scenario: all, nodes: 12}", "1 to 9"),
  ]

  @Test(arguments: mistakes)
  func aCellThatCannotRunIsReportedWithItsLine(line: String, expected: String) async throws {
    let failure = await #expect(throws: CommandFailure.self) {
      _ = try await cells("matrix:\n  system: embedded\n\(line)\n")
    }
    let message = try #require(failure?.message)
    #expect(failure?.status == ExitStatus.corrupt)
    #expect(message.hasPrefix(directory.file("night.yaml:3: ")))
    #expect(message.contains(expected))
  }

  @Test func aMissingRabbitMQIsReported() async throws {
    let failure = await #expect(throws: CommandFailure.self) {
      _ = try await cells("matrix: {rabbitmq: 99.10}")
    }
    #expect(failure?.status == ExitStatus.unavailable)
    #expect(failure?.message.contains("RabbitMQ 99.10 is not installed") == true)
  }

  /// Resolving a cell opens no connection.
  @Test func noPasswordIsKept() async throws {
    let found = try await cells(
      "matrix: {attach: ['amqp://me:hunter2@127.0.0.1:1', 'amqp://me:hunter2@127.0.0.1:2']}")
    #expect(found.count == 2)
    for cell in found {
      let reproduce = try cell.job(1).reproduce
      #expect(!"\(cell.cell) \(reproduce)".contains("hunter2"))
    }
  }

  @Test(arguments: ["kinds", "scenario", "client", "expect", "hosts", "nodes"])
  func anErrorDoesNotQuoteAPassword(option: String) async throws {
    let failure = await #expect(throws: CommandFailure.self) {
      _ = try await cells("matrix: {system: embedded, \(option): 'amqp://me:hunter2@127.0.0.1:1'}")
    }
    #expect(failure?.message.contains("hunter2") == false)
  }

  @Test func theTemplateIsValid() async throws {
    let templates = [NightlyFile.template] + [nil, "4.0.5"].map(NightlyFile.template(forRabbitMQ:))
    for template in templates { #expect(try await cells(template).count >= 6) }
  }
}
