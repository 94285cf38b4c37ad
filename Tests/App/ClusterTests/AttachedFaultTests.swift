import Environment
import Harness
import Healing
import Hosts
import Operations
import SSH
import Systems
import TestNeeds
import TestSupport
import Testing
import YAMLDocuments

@testable import Management

@Suite(.needs(.processes, gate: .attached)) struct AttachedFaultTests {
  private static let node = "{name: rabbit@a, management: 'http://127.0.0.1:1'}"

  @Test func theTemplateAndEachVersionProvideTheSameFaults() throws {
    let stored = try [1, 2].map {
      try ProjectFiles.text("Tests/Fixtures/attached-\($0)/faults.yaml")
    }
    for text in stored + [FaultsFile.systemdTemplate] {
      let file = try FaultsFile(yaml: text, file: "faults.yaml")
      #expect(file.warnings.count == (text == stored[0] ? 1 : 0))
      let provided: [FaultKind] = [
        .isolate, .bridge, .ring, .oneWay, .cutClients, .heal, .resetClients, .kill, .stop, .start,
        .restart, .pause, .resume,
        .setMirroring, .synchronise, .cutLink,
      ]
      #expect(FaultKind.allCases.filter { file.obstacle(to: $0) == nil } == provided)
      #expect(file.nodes.count == 3)
    }
  }

  @Test(arguments: [
    ("commands: {kill: x}", "kill without start"),
    ("commands: {isolate: x}", "isolate without heal"),
    ("commands: {isolate: nftables}", "without ssh"), ("commands: {kil: x}", "kill"),
    ("commands: {start: [a, b]}", "a shell command"), ("timeout: 0s", "1s to 1h"),
    ("version: 3", "newest version"),
  ])
  func aWrongFileIsRefused(line: String, message: String) {
    let error = #expect(throws: DocumentError.self) {
      try FaultsFile(yaml: "\(line)\nnodes: [\(Self.node)]", file: "f")
    }
    #expect(
      error?.description.contains(message) == true && error?.line != nil,
      "\(String(describing: error))")
  }

  private func commands(
    _ table: String, name: String = "rabbit@a", journal: any UndoJournal = RecordingJournal()
  ) async throws -> NodeCommands {
    let text =
      "timeout: 2s\ncommands:\n\(table)\nnodes:\n- name: \(name)\n  management: http://127.0.0.1:1"
    let access = try await ClusterAccess(
      FaultsFile(yaml: text, file: "f"),
      addresses: [AttachedAddress(parsing: "amqp://127.0.0.1:1")], tls: TLSSettings(),
      ssh: SSHOptions())
    return NodeCommands(
      access,
      journal: ClusterJournal(
        token: "stoat-\(UInt32.random(in: 0 ... .max))-1", cluster: "c", file: journal),
      interlock: FaultInterlock())
  }

  @Test func aNodeNameIsNeverShellText() async throws {
    let scratch = try ScratchDirectory()
    let host = #"a'; echo "$(id)" `id` \n *"#
    let table = #"  start: printf '%s|%s' "$1" "$STOAT_HOST" > "# + scratch.file("seen")
    try await commands(table, name: "r@" + host).run(.start, on: NodeID(1))
    #expect(LocalHost().readText(scratch.file("seen")) == "r@\(host)|\(host)")
  }

  @Test(arguments: [
    ("echo no unit >&2; exit 3", "exit status 3: no unit"), ("sleep 60", "timed out after 2s"),
  ])
  func aBrokenCommandIsReportedAndStillUndone(text: String, message: String) async throws {
    let commands = try await commands("  stop: \(text)\n  start: true")
    let error = await #expect(throws: SystemFailure.self) {
      try await commands.run(.stop, on: NodeID(1))
    }
    #expect(error?.description.contains(message) == true)
    #expect(commands.journal.stage(of: .start, "rabbit@a") == .needed)
  }

  @Test func noFaultRunsWithoutItsUndoOrAfterTheEnd() async throws {
    struct FullDisk: UndoJournal {
      func add(_ undo: Undo) throws(SystemFailure) { throw SystemFailure(.failed, "full") }
    }
    let scratch = try ScratchDirectory()
    let table = "  kill: touch \(scratch.file("killed"))\n  start: true"
    let closed = try await commands(table)
    closed.close()
    for commands in [closed, try await commands(table, journal: FullDisk())] {
      await #expect(throws: SystemFailure.self) { try await commands.run(.kill, on: NodeID(1)) }
    }
    #expect(LocalHost().directoryEntries(scratch.path).isEmpty)
  }

  @Test func aCommandWithoutEffectLeavesARepairOnlyTheProvenCommands() async throws {
    let run = try await commands("  kill: true\n  stop: true\n  start: true")
    run.interlock.noteEffect(of: .kill)
    run.reportWrongTarget("it had no effect", of: .kill)
    let repair = NodeCommands(
      run.access, journal: run.journal, interlock: run.interlock, isRepair: true)
    for (commands, action) in [
      (run, FaultsFile.Action.kill), (run, .stop), (repair, .kill), (repair, .stop),
    ] {
      await #expect(throws: SystemFailure.self) { try await commands.run(action, on: NodeID(1)) }
    }
    try await run.run(.start, on: NodeID(1))
    run.interlock.noteEffect(of: .stop)
    try await repair.run(.stop, on: NodeID(1))
  }

  @Test func aPartitionByCommandExpires() async throws {
    let scratch = try ScratchDirectory()
    let table = "  isolate: true\n  heal: printf %s \"$STOAT_NODE\" > \(scratch.file("healed"))"
    try await commands(table).isolate(NodeID(1), forAtMost: .seconds(1))
    #expect(
      await TestSupport.eventually { LocalHost().readText(scratch.file("healed")) == "rabbit@a" })
  }

  @Test func aStoredJournalSaysWhatIsLeft() async throws {
    let lines = try ProjectFiles.text("Tests/Fixtures/attached-1/undo.jsonl").textLines
    let entries = try lines.compactMap { line -> ClusterUndo? in
      if case .cluster(let entry) = try Undo(parsing: line, path: "") { entry } else { nil }
    }
    #expect(
      Set(entries.outstanding.map(\.action)) == [.removeQueues, .rejoin, .start])
    let access = try await commands("  start: true").access
    let error = await #expect(throws: SystemFailure.self) {
      try await ClusterRepair.run(entries, on: access, journal: RecordingJournal())
    }
    #expect(error?.description.contains("which these files do not name") == true)
    #expect(throws: (any Error).self) {
      try Undo(
        parsing: lines[lines.count - 1].replacing(entries[0].token, with: "orders"), path: "")
    }
  }
}
