import Program
import Environment
import Glibc
import Harness
import Hosts
import NIOHTTP1
import Store
import SystemControl
import Systems
import TestSupport
import Testing

@testable import Nightly

struct ServedSiteTests {
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  private func write(_ path: String, _ text: String) throws {
    try RunDirectory.makeDirectories(scratch.file(path.cut(atLast: "/")?.before ?? ""))
    try scratch.write(path, text)
  }

  private func get(_ target: String, from directory: String) throws -> SiteResponse {
    let headers = HTTPHeaders([("Host", "localhost")])
    let request = HTTPRequestHead(version: .http1_1, method: .GET, uri: target, headers: headers)
    return try ServedSite(directory: scratch.file(directory)).response(to: request)
  }

  private func text(of response: SiteResponse, pieceBytes: Int = 1 << 16) throws -> String {
    var bytes: [UInt8] = []
    for offset in stride(from: 0, to: response.length, by: pieceBytes) {
      bytes += try response.piece(at: offset, count: pieceBytes)
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  /// Two planned runs besides the canary: one has found a loss, and the other has started.
  private func saveRunningNight(in store: NightStore) throws -> NightID {
    let cell = sampleCell("losing")
    var started = sampleRecord(cell, seed: 2)
    started.state = .started
    started.outcome = nil
    let records = [sampleRecord(cell, seed: 1, findings: [sampleLoss]), started]
    var night = sampleNight(1, cells: [cell], records: records)
    night.status.phase = .running
    night.status.remaining = .seconds(90)
    try store.save(night.plan)
    for record in night.records { try store.save(record, of: night.plan.id) }
    try store.save(night.status, of: night.plan.id)
    return night.plan.id
  }

  @Test func linksAreConfinedToTheServedFiles() throws {
    try write("outside/report.html", "outside")
    try write("runs/a/report.html", "inside")
    try write("runs/a/nodes/n1/config/rabbitmq.conf", "default_pass = secret")
    let links = [
      ("a", "runs/latest"), ("../outside", "runs/b"),
      ("nodes/n1/config/rabbitmq.conf", "runs/a/report.md"),
    ]
    for (target, name) in links { try #require(symlink(target, scratch.file(name)) == 0) }
    try #require(mkfifo(scratch.file("runs/a/results.json"), 0o600) == 0)
    #expect(try text(of: get("/latest/report.html", from: "runs")) == "inside")
    for target in ["/b/report.html", "/a/report.md", "/a/results.json", "/a/junit.xml"] {
      #expect(try get(target, from: "runs").status == HTTPResponseStatus.notFound, "\(target)")
    }
  }

  @Test(arguments: [1, 7, 33, 34, 4096])
  func secretsInALogAreMaskedInPiecesOfAnySize(pieceBytes: Int) throws {
    let secrets = RabbitMQSecrets.drawn()
    let password = secrets.credentials.password
    let digest = "s" + String(repeating: "0a", count: 32)
    func log(_ cookie: String, _ password: String) -> String {
      "\(cookie) \(digest) {default_pass,<<\"\(password)\">>} \(password)"
    }
    try write("runs/a/nodes/n1/logs/stdout.log", log(secrets.cookie, password))
    let response = try get("/a/nodes/n1/logs/stdout.log", from: "runs")
    let mask = String(repeating: "*", count: password.count)
    #expect(try text(of: response, pieceBytes: pieceBytes) == log(mask, mask))
  }

  @Test func onlyAReportMayRunInlineScripts() throws {
    try write("runs/a/report.html", "<script></script>")
    for (target, expected) in [("/a/report.html", true), ("/", false)] {
      let headers = try get(target, from: "runs").head.headers
      let policy = try #require(headers.first(name: "Content-Security-Policy"))
      #expect(policy.contains("script-src 'unsafe-inline'") == expected)
    }
  }

  @Test func aNightIsRunningWhileItsStoreIsLocked() throws {
    let store = try NightStore(creating: scratch.file("store"))
    let id = try saveRunningNight(in: store)
    let idle = try SiteProgress(of: store)
    #expect(!idle.isRunning && idle.active.isEmpty)

    let lock = try store.lock()
    defer { lock.release() }
    let progress = try SiteProgress(of: store)
    #expect(progress.isRunning && progress.night == id)
    #expect([progress.finished, progress.planned, progress.failing] == [1, 2, 1])
    #expect(progress.remaining == Duration.seconds(90))
    #expect(progress.active == ["losing, seed 2"])
    #expect(try text(of: get("/", from: "store")).contains("id=\"progress\""))
    #expect(try get("/assets/dashboard.js", from: "store").length > 0)

    try write("store/index.html", "published")
    #expect(try SiteProgress(of: store).revision != progress.revision)
    #expect(try text(of: get("/", from: "store")) == "published")
  }

  @Test func anActiveShardCountsAsRunning() throws {
    let store = try NightStore(creating: scratch.file("store"))
    let id = try saveRunningNight(in: NightStore(creating: scratch.file("store/shards/night-1/1")))
    let lock = try NightStore(existing: store.shardDirectory(of: id, index: 1)).lock()
    defer { lock.release() }
    let progress = try SiteProgress(of: store)
    #expect(progress.isRunning && progress.night == id)
    #expect(progress.active == ["losing, seed 2"])
  }

  @Test func anAbandonedRunIsNotActive() throws {
    for name in ["abandoned", "live"] { try write("runs/\(name)/plan.json", "{}") }
    try write("runs/abandoned/undo.jsonl", "{}\n")
    let journal = try JournalFile(scratch.file("runs/live/undo.jsonl"))
    try journal.append("{}")
    let progress = try withExtendedLifetime(journal) {
      try SiteProgress(ofRunsIn: scratch.file("runs"))
    }
    #expect(progress.isRunning && progress.active == ["live"])
  }

  @Test func theServerAnswersOverASocket() async throws {
    let log = String(repeating: "<b>a line of a log</b>\n", count: 30_000)
    let path = "/a/nodes/n1/logs/stdout.log"
    try write("runs" + path, log)
    let directory = scratch.file("runs")
    let server = try await SiteServer(directory: directory, port: 0)
    let requests = [
      "GET \(path) HTTP/1.1\r\nHost: localhost\r\n\r\n",
      "HEAD \(path) HTTP/1.1\r\nHost: localhost\r\n\r\n",
      "GET \(path) HTTP/1.1\r\nHost: example.test\r\n\r\n", "not a request\r\n\r\n",
    ]
    let answers = try await withThrowingTaskGroup(of: Void.self) { group -> [String] in
      group.addTask { try? await server.run() }
      defer { group.cancelAll() }
      await #expect(throws: CommandFailure.self) {
        _ = try await SiteServer(directory: directory, port: server.port)
      }
      var answers: [String] = []
      for request in requests {
        let bytes = try await LocalHost().exchange(
          Array(request.utf8), with: .tcp("127.0.0.1", port: server.port), until: .hangUp,
          timeout: .seconds(120))
        answers.append(String(decoding: bytes, as: UTF8.self))
      }
      return answers
    }
    let statuses = answers.map { String($0.dropFirst("HTTP/1.1 ".count).prefix(3)) }
    #expect(statuses == ["200", "200", "421", "400"])
    let hasWholeBody = answers[0] == answers[1] + log
    #expect(hasWholeBody)
    for header in ["Content-Type: text/plain", "Content-Length: \(log.utf8.count)", "nosniff"] {
      #expect(answers[1].contains(header))
    }
  }
}
