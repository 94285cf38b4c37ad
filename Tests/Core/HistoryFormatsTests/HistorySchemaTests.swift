import CanonicalJSON
import Environment
import TestNeeds
import TestSupport
import Testing

@testable import HistoryFormats
@testable import Operations

/// docs/history.schema.json describes the lines of a history: all of them, and nothing else.
@Suite struct HistorySchemaTests {
  private let validator: SchemaValidator

  init() throws {
    validator = try SchemaValidator(document: "history.schema.json").closed
  }

  private func values(_ lines: [UInt8]) throws -> [JSONValue] {
    try lines.split(separator: UInt8(ascii: "\n")).map { try JSONValue(parsing: $0) }
  }

  /// Events of every kind, with every member that they can have.
  @Test(.needs(.time)) func whatIsWrittenIsDescribedAndTheReverse() throws {
    var sampler = EventSampler(seed: 61)
    var written: Set<String> = []
    var history = sampler.orderedHistory(events: 10_000)
    history.header.queues[0].singleActiveConsumer = true
    let drop = BrokerEvent(.dropped(MessageID(rawValue: 7)), on: NodeID(1), of: QueueID(0))
    history.events.insert(TimedEvent(at: history.events[0].at, .broker(drop)), at: 0)
    var bind = ChurnOperation(number: 0, function: .probe, stage: .ok)
    bind.routing = RoutingOperation(.bind, subject: 1)
    var read = Receipt(session: SessionID(0), tag: 1, message: .foreign, redelivered: false)
    read.offset = 0
    let cut = StormFault(.cut, on: [NodeID(1), NodeID(2)], from: .zero, to: .zero)
    for event: Event in [
      .broker(BrokerEvent(kind: .queueOperation, evidence: .churn(bind))),
      .broker(BrokerEvent(.purge, number: 0, stage: .ok, on: NodeID(0), of: QueueID(0))),
      .broker(BrokerEvent(cut, during: FaultID(0), on: NodeID(1), of: QueueID(0))),
      .delivered(Delivery(queue: QueueID(0), receipt: read)),
    ] {
      history.events.insert(TimedEvent(at: history.events[0].at, event), at: 0)
    }
    let withPlan = HistoryLines.line(of: history.header, promisesEnd: true, plan: .object([]))
    let published = try SchemaValidator(document: "history.schema.json")
    for (number, value) in try values(history.linesWithEnd + withPlan).enumerated() {
      #expect(try validator.accepts(value), "\(value.text())")
      if number < 2_000 { #expect(try published.accepts(value), "\(value.text())") }
      written.formUnion(try validator.properties(of: value))
    }
    #expect(written.subtracting(validator.properties).sorted() == [])
    #expect(validator.properties.subtracting(written).sorted() == [])
  }

  @Test func linesOfTheFirstFormatAreValid() throws {
    let text = try ProjectFiles.text("Tests/Core/HistoryFormatsTests/FirstFormat/run.jsonl")
    let values = try values(Array(text.utf8))
    #expect(values.count > 30)
    for value in values { #expect(try validator.accepts(value), "\(value.text())") }
  }

  /// So are the examples of the page that explains them, which has one of every kind.
  @Test func documentedLinesAreValid() throws {
    let page = try ProjectFiles.text("docs/reference/histories.md")
    let lines = page.split(separator: "\n").filter { $0.hasPrefix("    {\"at\":") }
    let values = try lines.map { try JSONValue(parsing: $0.utf8) }
    for value in values { #expect(try validator.accepts(value), "\(value.text())") }
    let events = Set(values.compactMap { $0["event"] })
    #expect(events == Set(EventName.allCases.map { .string($0.name) }))
  }

  @Test(arguments: [
    #"{"at":1,"event":"phase","phase":"drian"}"#, #"{"at":1,"event":"phase"}"#,
    #"{"at":1,"event":"fase","phase":"drain"}"#, #"{"event":"phase","phase":"drain"}"#,
    #"{"at":1,"event":"phase","phase":"drain","x":1}"#,
    #"{"at":1,"event":"written","op":-1,"session":0,"sequence":1}"#,
    #"{"at":1,"event":"written","op":1,"session":0,"sequence":"x"}"#,
    #"{"at":1,"event":"returned","session":0,"message":"1"}"#,
    #"{"at":1,"event":"session-opened","session":0,"client":0,"node":"x1"}"#,
    #"{"at":1,"event":"completed","op":1,"outcome":"ok","failure":"returned"}"#,
    #"{"at":1,"event":"broker","kind":"leader","evidence":{"leaders":["n1"],"well":true}}"#,
    #"{"end":1,"at":1}"#, "{}", "[1]",
  ])
  func whatIsWrongIsRefused(line: String) throws {
    #expect(try !validator.accepts(JSONValue(parsing: line)))
  }

  private static func place(_ event: String, _ member: String) -> String {
    "$defs/\(event)/properties/\(member)"
  }

  private static let words: [(place: String, words: [String])] = [
    ("$defs/header/properties/queues/items/properties/kind", QueueKind.allCases.map(\.name)),
    ("$defs/header/properties/clients/items/properties/role", ClientRole.allCases.map(\.name)),
    (place("invoked", "action"), ActionName.allCases.map(\.name)),
    (place("failed", "failure"), Failure.allCases.map(\.name)),
    (place("doubtful", "doubt"), DoubtName.allCases.map(\.name)),
    (place("delivered", "defects/items"), MessageDefects.named.map(\.name)),
    (place("received", "defects/items"), MessageDefects.named.map(\.name)),
    (place("settled", "kind"), SettlementKind.allCases.map(\.name)),
    (place("sessionLost", "breach"), ProtocolBreach.allCases.map(\.name)),
    (place("fault", "stage"), FaultStage.allCases.map(\.name)),
    (place("broker", "kind"), BrokerEventKind.allCases.map(\.name)),
    (place("phase", "phase"), Phase.allCases.map(\.name)),
    (
      place("faultEvidence", "figures/items/properties/name"),
      FaultFigure.Name.allCases.map(\.name)
    ),
  ]

  @Test(arguments: words)
  func wordsAreThoseOfTheProgram(place: String, words: [String]) {
    #expect(validator.words(at: place) == words)
  }
}
