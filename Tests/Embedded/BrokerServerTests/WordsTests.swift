import Broker
import CanonicalJSON
import Sockets
import TestNeeds
import Testing

@testable import BrokerServer

/// What is written for others to read: requests, settings, greetings, frames, the log.
@Suite(.needs(.processes, gate: .extended)) struct WordsTests {
  static let policy = Policy(name: "p", pattern: "^a", priority: -2, definition: #"{"a":1}"#)

  @Test(arguments: [
    ControlRequest.queues(nil), .queues(["a", "b"]), .cluster, .shutDown,
    .transferLeader(queue: "q", to: "n2"), .policies, .setPolicy(policy), .clearPolicy("p"),
    .clusterStatus, .syncQueue("q"), .cancelSyncQueue("q"),
    .operate(.setMember(node: "n2", queues: ["a", "b"], isMember: false)),
    .operate(.forgetNode("n3")), .operate(.voters(queue: "q")), .operate(.setDrained(true)),
    .operate(.setAlarm(.disk, isRaised: true)), .operate(.status),
  ])
  func `requests come back`(_ request: ControlRequest) throws {
    let text = request.json.text()
    #expect(try ControlRequest(JSONReader(JSONValue(parsing: text), path: "")) == request)
  }

  @Test(arguments: [
    ControlAnswer.cluster(running: ["n1"]), .done, .refused("why"), .queues([]),
    .policies([policy]), .voters(["n1", "n3"]),
    .operatorStatus(
      OperatorStatus(members: ["n1"], isDrained: true, acceptsClients: false, alarms: [.memory])),
    .queues([
      QueueReport(
        name: "q", type: .quorum, leader: nil, members: ["n1", "n2"],
        replica: ReplicaReport(term: 3, applied: 4, ready: 5, held: 6, digest: .max)),
      QueueReport(name: "p", type: .classic, leader: "n1", members: ["n1"], replica: nil),
    ]),
  ])
  func `answers come back`(_ answer: ControlAnswer) throws {
    let text = answer.json.text()
    #expect(try ControlAnswer(JSONReader(JSONValue(parsing: text), path: "")) == answer)
  }

  @Test func `mirrors and partitions come back`() throws {
    let status = ClusterStatus(
      node: "n1", nodes: ["n1", "n2"], running: ["n1"], partitions: ["n2"], isPaused: true)
    let queue = QueueReport(
      name: "q", type: .classic, leader: "n1", members: ["n1"],
      replica: ReplicaReport(term: 0, applied: 0, ready: 1, held: 2, digest: nil, consumers: 3),
      policy: "p", mirroring: MirrorList(mirrors: ["n3", "n2"], synchronised: ["n2"]),
      isDurable: false, isAutoDelete: true)
    for answer in [ControlAnswer.clusterStatus(status), ControlAnswer.queues([queue])] {
      let text = answer.json.text()
      #expect(try ControlAnswer(JSONReader(JSONValue(parsing: text), path: "")) == answer)
    }
  }

  @Test func `settings come back`() throws {
    var settings = ServerSettings()
    settings.peerListen = TCPEndpoint(127, 3, 2, 1, port: 9)
    settings.peers = [.init(name: "n2", endpoint: .loopback(port: 7))]
    settings.controlPath = "/tmp/x"
    settings.planted = PlantedBugs.named.first?.bug ?? []
    settings.memoryLimit = 1 << 30
    settings.partitionHandling = .pauseMinority
    for (number, limit) in LogLimit.allCases.enumerated() { settings.logs[limit] = 5_000 + number }
    var read = ServerSettings()
    try read.read(JSONReader(JSONValue(parsing: settings.json.text()), path: "settings"))
    #expect(read == settings)
    #expect(read.configuration.logs == settings.logs)
    #expect(read.configuration.partitionHandling == .pauseMinority)
  }

  @Test func `settings that cannot be right are told`() {
    var settings = ServerSettings()
    #expect(settings.problem == nil)
    settings.peers = [.init(name: "n1", endpoint: .loopback(port: 7))]
    #expect(settings.problem?.contains("same name") == true)
    settings.peers = [.init(name: "n2", endpoint: .loopback(port: 7))]
    #expect(settings.problem?.contains("--peer-listen") == true)
    settings.name = "a b"
    #expect(settings.problem?.contains("not a valid node name") == true)
  }

  @Test func `greetings are of one version`() {
    let greeting = PeerGreeting(from: "n1", to: "n2")
    #expect(PeerGreeting(greeting.bytes) == greeting)
    #expect(PeerGreeting(Array("stoat-node 999 n1 n2".utf8)) == nil)
    #expect(PeerGreeting(Array("GET / HTTP/1.1 x".utf8)) == nil)
  }

  @Test(arguments: 1...9) func `messages are found however they are cut`(_ size: Int) {
    let messages: [[UInt8]] = [[], [1], Array(0..<200), [], [7, 7, 7]]
    let stream = messages.flatMap { FrameReader.head($0.count) + $0 }
    var reader = FrameReader()
    var found: [[UInt8]] = []
    for start in stride(from: 0, to: stream.count, by: size) {
      let part = Array(stream[start..<min(start + size, stream.count)])
      #expect(part.withUnsafeBytes { reader.take($0) { found.append($0) } })
    }
    #expect(found == messages)
    let tooLong = [UInt8](repeating: 0xFF, count: 4)
    #expect(!tooLong.withUnsafeBytes { reader.take($0) { _ in } })
  }

  @Test func `a line of the log is one line with a time`() {
    let line = LogLine.text(.warning, "a\nb", unixNanoseconds: 1_764_595_638_123_456_789)
    #expect(line == "2025-12-01 13:27:18.123456+00:00 [warning] a / b")
  }
}
