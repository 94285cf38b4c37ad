@testable import Applications
import CanonicalJSON
import Environment
import Harness
@testable import Judging
import Operations
import SystemControl
import TestSupport
import Testing

/// docs/results.schema.json describes what the program writes: all of it, and nothing else.
@Suite struct ResultsSchemaTests {
  private let validator: SchemaValidator

  init() throws {
    validator = try SchemaValidator(document: "results.schema.json").closed
  }

  /// A result in which every member is there that there can be.
  private func everything() throws -> CompareResult {
    var result = SampleResult.compare
    result.expectation = try Expectation(parsing: "mirrored:lost>0 quorum:valid")
    result.causes = result.knownCauses
    result.run.schedule.steps[0].occasion = "leader change of mirrored"
    result.run.schedule.steps[0].isOptional = true
    result.run.recordedChanges = SetupChange.Kind.allCases.map { SetupChange($0, "changed it") }
    result.run.queues[0].claimed = [
      .deliveryProtocol, Guarantee("soon", promise: "a", violation: "b", violations: "c"),
    ]
    result.run.queues[0].findings[0].exercises = [Exercise(.deliveries, 3)]
    result.run.queues[0].findings[0].exemptions = [
      ExemptionCount(.messageTTL, count: 2, hasEvidence: true)
    ]
    result.run.queues[0].findings[2].witnesses[0].symptom = .noConfirms
    result.run.queues[0].findings[2].witnesses[0].raftFailure = .crashedReplica
    result.run.timeline.exercises = [RuleExercise(.oneVote, queues: 1, detail: "n2 voted")]
    let violation = SimulatorViolation(name: SimulatorViolation.blockedPublisher, detail: "on n1")
    result.run.timeline.brokerEvents.append(BrokerRecord(at: .zero, violation.event))
    result.run.timeline.brokerCloses = [BrokerClose(code: 530, count: 14, text: "530 NOT_ALLOWED")]
    result.run.queues[0].measures += [
      Measure(.recovery(.heal, FaultID(1), node: NodeID(2)), queue: QueueID(0), .uninterrupted),
      Measure(.recovery(.start, FaultID(3), node: NodeID(2)), queue: QueueID(0), .unfinished),
    ]
    var crash = Incident(.processCrashed, from: .zero)
    (crash.nodes, crash.queueTypes, crash.queue) = ([NodeID(1)], [.quorum], QueueID(0))
    (crash.ended, crash.settled, crash.verified) = (.zero, .zero, Instant.zero ... .zero)
    result.run.timeline.effects = FaultEffects([crash])
    result.run.timeline.mirrorFailures = MirrorFailure.Cause.allCases.map {
      MirrorFailure($0, of: QueueID(0), from: .zero, lastPublish: .zero)
    }
    result.run.queues[0].findings[0].undocumentedLosses = 1
    let time = Duration.milliseconds(3)
    let times = LatencyPercentiles(
      count: 1, p50: time, p90: time, p95: time, p99: time, p999: time, max: time)
    result.run.queues[0].latency = QueueLatency(confirm: times, endToEnd: times)
    var findings: [ApplicationFinding] = []
    findings.add(.refused, of: 0, cause: .access, messageID: "order-1", "message 0.1")
    (findings[0].isAccepted, findings[0].isExplanation) = (true, true)
    let summary = ApplicationSummary(
      retried: 1, backlogs: [Backlog(queue: "orders", count: 2, hasConsumer: true)], owners: [0],
      isOfMigration: true, points: [.init(.loseConfirm, of: 0, at: nil)], promised: 3)
    result.run.judgement.application = ApplicationResult(
      programs: [ApplicationRecord.Program("worker")], findings: findings, summary: summary)
    result.run.judgement.traffic = [
      FaultTraffic(
        fault: FaultID(0), name: "isolate",
        queues: [QueueTraffic(queue: QueueID(0), publishes: 17, deliveries: 4)])
    ]
    return result
  }

  @Test func whatIsWrittenIsDescribedAndTheReverse() throws {
    let value = ResultsFile.value(try everything())
    #expect(try validator.accepts(value))
    let written = try validator.properties(of: value)
    #expect(written.subtracting(validator.properties).sorted() == [])
    #expect(validator.properties.subtracting(written).sorted() == [])
  }

  @Test func resultsOfRealRunsAreValid() throws {
    let runs = "Tests/App/CommandLineTests/Runs"
    let names = ProjectFiles.names(in: runs)
    #expect(names.count > 5)
    for name in names {
      let text = try ProjectFiles.text("\(runs)/\(name)/\(ResultsFile.name)")
      #expect(try validator.accepts(JSONValue(parsing: text)), "\(name)")
    }
  }

  @Test(arguments: [
    ("\"version\": 1", "\"version\": 2"), ("\"verdict\": \"invalid\"", "\"verdict\": \"bad\""),
    ("\"seed\": \"0", "\"seed\": \"x"), ("\"from_ns\": 0", "\"from_ns\": \"0\""),
    ("\"nodes\": 3", "\"nodes\": 3, \"more\": 1"), ("\"reproduce\"", "\"repeat\""),
    ("\"count\": 97", "\"count\": 97, \"duration_ns\": 1"), ("\"count\": 97", "\"amount\": 97"),
    ("\"message\": \"3.210\"", "\"message\": \"3\""),
  ])
  func whatIsWrongIsRefused(old: String, new: String) throws {
    let text = ResultsFile.text(SampleResult.compare)
    #expect(try validator.accepts(JSONValue(parsing: text)))
    let damaged = text.replacing(old, with: new)
    try #require(damaged != text)
    #expect(try !validator.accepts(JSONValue(parsing: damaged)))
  }

  private static let run = "$defs/run/properties"
  private static let words: [(place: String, words: [String])] = [
    ("$defs/verdict", Verdict.allCases.map(\.rawValue)),
    ("$defs/builtInGuarantee", Guarantee.allCases.map(\.rawValue)),
    ("$defs/measureName", MeasureName.allCases.map(\.rawValue)),
    (
      "$defs/finding/properties/judgement",
      [Judgement.held, .violated, .unknown(""), .notExercised("")].map(\.name)
    ),
    (
      "$defs/finding/properties/exercises/items/properties/kind",
      ExerciseKind.allCases.map(\.rawValue)
    ),
    ("$defs/queue/properties/kind", QueueKind.allCases.map(\.name)),
    ("$defs/fault/properties/stage", FaultStage.allCases.map(\.name)),
    ("$defs/brokerEvent/properties/kind", BrokerEventKind.allCases.map(\.name)),
    (
      "\(run)/cluster/properties/partition_handling",
      PartitionHandling.allCases.map(\.rawValue)
    ),
    ("\(run)/phases/items/properties/phase", Phase.allCases.map(\.name)),
    ("\(run)/warnings/items/properties/kind", RunWarning.Kind.allCases.map(\.rawValue)),
  ]

  @Test(arguments: words)
  func wordsAreThoseOfTheProgram(place: String, words: [String]) {
    #expect(validator.words(at: place) == words)
  }
}
