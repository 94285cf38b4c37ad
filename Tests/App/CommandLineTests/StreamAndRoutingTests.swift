import Environment
import Harness
import Hosts
import Judging
import Operations
import Program
import Store
import TestNeeds
import TestSupport
import Testing

@Suite(.needs(.processes)) struct StreamAndRoutingTests {
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  /// The output in one line.
  @discardableResult
  private func stoat(_ line: String, exits code: Int32 = 0) async throws -> String {
    let words = line.split(separator: " ").map(String.init)
    let result = try await StoatProgram.run(words, in: scratch.path, timeout: .seconds(400))
    let text = result.output + result.errors
    #expect(result.ending == .exited(code), "\(line): \(text)")
    return text.split(whereSeparator: \.isWhitespace).joined(separator: " ")
  }

  private func history(_ path: String = "runs/latest/history.stoat") throws -> History {
    try HistoryFile.open(scratch.file(path)).readAll().0
  }

  @Test(arguments: [
    ("compare --system embedded --queue-types stream", "has no streams"),
    ("compare --system simulated --scenario stream-resend", "has no streams"),
    ("plan --queue-types stream --workload requeue", "cannot use a stream"),
    ("plan --queue-types stream --workload linearizable", "cannot use a stream"),
    ("plan --queue-types stream --auto-ack", "cannot use a stream"),
    ("plan --queue-types stream --queue-arg x-max-age=soon", "such as 30s"),
    ("plan --queue-types stream --app true", "--app"),
    ("plan --workload routing --policy max-length=5", "keep every message"),
    ("compare --system embedded --workload routing --client rabbitmq-c", "--client stoat"),
  ])
  func whatCannotRunIsRefused(line: String, cause: String) async throws {
    #expect(try await stoat(line, exits: 64).contains(cause))
  }

  @Test func streamsRunOnlyOnRequest() async throws {
    try scratch.write("s.yaml", "{name: s, summary: S., groups: [{types: [Stream]}], steps: []}")
    for (options, hasStream) in [
      ("", false), ("--scenario s.yaml", true), ("--scenario stream-resend", true),
    ] {
      #expect(try await stoat("plan " + options).contains(#""kind": "stream""#) == hasStream)
    }
  }

  @Test(arguments: [
    "simulated --workload routing", "simulated --workload fan-out", "embedded --client rabbitmq-c",
  ])
  func clientsMoveToTheNextNode(system: String) async throws {
    try scratch.write(
      "s.yaml",
      "{name: s, summary: S., tail: 3s, steps: [{at: 1s, fault: reset-clients, target: n3}]}")
    try await stoat("compare --scenario s.yaml --failover --no-control --system " + system)
    #expect(
      try Paths.text(of: scratch.file("runs/latest/report.html")).contains("Clients fail over."))

    let history = try history()
    var nodes: [ClientID: [UInt32]] = [:]
    for case .sessionOpened(let opening) in history.events.map(\.event) {
      nodes[opening.client, default: []].append(opening.node.rawValue)
    }
    for client in history.header.clients {
      #expect(nodes[client.id] == (client.node == NodeID(3) ? [3, 1] : [client.node.rawValue]))
    }
  }

  @Test func aLostRoutedMessageFailsALimitOnLosses() async throws {
    let text = try await stoat(
      "compare --system simulated --workload routing --scenario late-mirror --rate 20 --seed 1 "
        + "--no-control --queue-types mirrored --expect mirrored:lost=0", exits: 1)
    #expect(text.contains("Expectation NOT met: mirrored:lost=0 (70)"))
    #expect(text.contains("violated binding-routes 70 times") && !text.contains("lost none"))
  }

  @Test func aReplicatedQueueIsAuditedAfterItsNodeIsLost() async throws {
    try await stoat(
      "compare --system simulated --workload routing --scenario node-lost --queue-types quorum "
        + "--no-control --seed 1")
    var audited: Set<Int> = []
    for case .broker(let event) in try history().events.map(\.event) {
      guard case .churn(let operation)? = event.evidence else { continue }
      if operation.routing?.function == .receive { audited.insert(operation.number) }
    }
    #expect(audited == Set(0..<6))
  }

  @Test func aCutOfClientsThatHaveMovedSaysSo() async throws {
    try scratch.write(
      "s.yaml",
      "{name: s, summary: S., tail: 3s, steps: [{at: 1s, fault: reset-clients, target: n1}, "
        + "{after: 3s, fault: cut-clients, target: n1}, {after: 3s, fault: heal}]}")
    let text = try await stoat(
      "compare --system simulated --scenario s.yaml --failover --no-control", exits: 2)
    #expect(text.contains("the target has no clients"))
  }

  @Test func aConsumerTimeoutKeepsTheClaimOfExclusiveHold() async throws {
    let line = "plan --scenario none --queue-types quorum --stay-connected"
    #expect(try await stoat(line).contains("exclusive-hold"))
    let timed = try await stoat(line + " --queue-arg x-consumer-timeout=1000")
    #expect(timed.contains(#""exclusive-hold""#))
  }

  /// The stored run cut the power of all nodes under a stream, with routing and failover.
  @Test func aStoredRunOpensAndOnlyItsPowerLossIsDocumented() async throws {
    let fixture = ProjectFiles.root + "/Tests/Fixtures/streams-1.tar.gz"
    try await stoat("verify " + fixture)
    let unpack = Command("/bin/tar", ["xf", fixture, "--strip-components=1", "-C", scratch.path])
    try #require(try await LocalHost().run(unpack, timeout: .seconds(60)).succeeded)
    try await stoat("export history.stoat copy.jsonl")
    try await stoat("export history.stoat copy.edn", exits: 64)
    try await stoat("check copy.jsonl --checker ledger", exits: 1)
    #expect(try history("copy.jsonl").events == history("history.stoat").events)

    var result = try ResultsFile.read(Paths.text(of: scratch.file("results.json")))
    func exemptions(of guarantee: Guarantee = .atLeastOnce) -> [Exemption?] {
      RunFindings(result, for: .assessment).violations.filter {
        $0.signature.guarantee == guarantee.rawValue
      }.map(\.exemption)
    }
    #expect(exemptions() == [.documentedLoss])
    let index = try #require(
      result.run.queues[0].findings.firstIndex { $0.guarantee == .atLeastOnce })
    let stored = result
    result.run.judgement.queues[0].findings[index].witnesses[0].from = .zero + .seconds(20)
    #expect(exemptions() == [nil])
    result = stored

    let progress = try #require(
      result.run.queues[0].findings.firstIndex { $0.guarantee == .progress })
    result.run.judgement.queues[0].required.append(.progress)
    let stalls: [(LivenessSymptom, Bool)] = [
      (.starvedConsumer, false), (.starvedConsumer, true), (.noConfirms, false),
      (.noConfirms, true),
    ]
    for (symptom, isReleased) in stalls {
      var stall = Witness(
        symptom, ": client 1", from: .zero + .seconds(25), to: .zero + .seconds(60))
      // Releases stored only the text, and later ones may reword it.
      if isReleased { stall.symptom = nil } else { stall.text = "reworded" }
      if isReleased, symptom == .starvedConsumer {
        stall.text = "a consumer was starved beside a backlog: client 1"
      }
      result.run.judgement.queues[0].findings[progress] = Finding(
        guarantee: .progress, queue: QueueID(0), judgement: .violated, violations: 1,
        witnesses: [stall])
      result = try ResultsFile.read(ResultsFile.text(result))
      #expect(exemptions(of: .progress) == [symptom == .noConfirms ? nil : .documentedLoss])
    }
  }
}
