import Environment
import NIOHTTP1
import Testing

@testable import Nightly

struct SiteRouteTests {
  private func route(
    _ target: String, _ layout: SiteLayout = .store, method: HTTPMethod = .GET,
    hosts: [String] = ["localhost"]
  ) -> SiteRoute {
    let headers = HTTPHeaders(hosts.map { ("host", $0) })
    let request = HTTPRequestHead(version: .http1_1, method: method, uri: target, headers: headers)
    return SiteRoute(request, layout: layout)
  }

  private static let pages: [(String, SiteRoute)] = [
    ("/", .index), ("/index.html?q=a/../b", .index), ("/progress.json", .progress),
    ("/favicon.ico", .noContent), ("/assets/dashboard.js", .asset("dashboard.js")),
    ("/latest", .redirect("/latest/")), ("//nights/a", .redirect("/nights/a/")),
    ("/latest/", .file(["latest", "index.html"])),
    (
      "/latest/runs/r/nodes/n1/logs/r1%40n1.log",
      .file(["latest", "runs", "r", "nodes", "n1", "logs", "r1@n1.log"])
    ),
  ]

  @Test func thePagesOfAStoreAreFound() {
    for (target, expected) in Self.pages { #expect(route(target) == expected, "\(target)") }
  }

  @Test(arguments: [
    "report.html", "results.json", "spec.json", "control/environment.json",
    "nodes/n1/logs/stdout.log", "nodes/n2/logs/r2@n2.log.0", "network/relay.log",
    "network/alpha/epmd.log",
  ])
  func reportsAndLogsAreServed(file: String) {
    let places: [(String, SiteLayout)] = [
      ("/nights/a/runs/r/", .store), ("/r/", .runs), ("/2026/series/r/", .runs),
    ]
    for (run, layout) in places {
      let path = run + file
      #expect(route(path, layout) == SiteRoute.file(path.fields(separatedBy: "/")), "\(path)")
    }
  }

  @Test(arguments: [
    "nodes/n1/config/rabbitmq.conf", "nodes/n1/config/.erlang.cookie", "nodes/n1/config/node.json",
    "nodes/n1/config/definitions.json", "nodes/n1/data/a.log", "nodes/n1/logs/erl_crash.dump",
    "nodes/n1/logs/", "undo.jsonl", "manifest.json", "history.stoat", "report.html.new", "",
  ])
  func otherFilesOfARunAreNot(file: String) {
    #expect(route("/nights/a/runs/r/" + file) == SiteRoute.refused(.notFound))
    #expect(route("/r/" + file, .runs) == SiteRoute.refused(.notFound))
  }

  @Test(arguments: [
    "/store.json", "/index.sqlite", "/nightly.lock", "/nights/", "/latest/night.json",
    "/latest/records/a-1.json", "/shards/a/1/index.html", "/assets/notes.txt", "/r/report.html",
    "/nights/%252e%252e/index.html",
  ])
  func otherFilesOfAStoreAreNot(target: String) {
    #expect(route(target) == SiteRoute.refused(.notFound))
  }

  @Test(arguments: [
    "", "*", "http://localhost/", "/../a", "/latest/./index.html", "/latest/%2e%2E/index.html",
    "/latest%2Findex.html", "/index.html%00", "/a%0d%0ab", "/%", "/%4", "/%+1", "/%zz", "/%c0%ae",
  ])
  func aMalformedPathIsRefused(target: String) {
    #expect(route(target) == SiteRoute.refused(.badRequest))
  }

  @Test func onlyLoopbackNamesAreAccepted() {
    for host in ["localhost", "LOCALHOST:9", "127.0.0.1", "127.0.0.1:8037", "[::1]", "[::1]:80"] {
      #expect(route("/", hosts: [host]) == SiteRoute.index, "\(host)")
    }
    let others: [[String]] = [
      [], [""], ["example.test"], ["localhost.example.test"], ["localhost:80@example.test"],
      ["127.0.0.1:x"], ["localhost", "example.test"],
    ]
    for hosts in others {
      #expect(route("/", hosts: hosts) == SiteRoute.refused(.misdirectedRequest), "\(hosts)")
    }
  }

  @Test func onlyReadingIsAllowed() {
    #expect(route("/", method: .HEAD) == SiteRoute.index)
    for method in [HTTPMethod.POST, .PUT, .DELETE, .OPTIONS, .CONNECT] {
      #expect(route("/", method: method) == SiteRoute.refused(.methodNotAllowed))
    }
  }
}
