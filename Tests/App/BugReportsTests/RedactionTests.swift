import Testing

@testable import BugReports

/// A report has no secret and no path of this machine, and keeps the rest of a log.
@Suite struct RedactionTests {
  @Test(arguments: [
    ("data dir : /srv/my runs/a/nodes/n1/data", "data dir : .../nodes/n1/data"),
    (#"{cfg, "/opt/someone/rabbit/segment.log", 1}"#, #"{cfg, ".../segment.log", 1}"#),
    ("home dir : /opt/someone", "home dir : .../"),
    ("to amqp://me:secret@mq1/ failed", "to (an address) failed"),
    ("cookie hash    : c2VjcmV0", "cookie hash hidden"),
    ("pass s0123456789abcdef0123456789abcdef.", "pass " + String(repeating: "*", count: 33) + "."),
  ])
  func hidden(line: String, expected: String) {
    let bytes = Redaction(hiding: ["/srv/my runs/a"]).apply(to: line)
    #expect(String(decoding: bytes, as: UTF8.self) == expected)
  }

  @Test func aLogNamesTheDirectoryOfItsRun() {
    let log =
      "[info] <0.2.0>  node : r1@n1\n[info] <0.2.0>  home dir   : /srv/my runs/a/nodes/n1/config"
    #expect(Redaction.runDirectory(inLog: log) == "/srv/my runs/a")
    #expect(Redaction.runDirectory(inLog: "home dir : /run/cluster") == nil)
  }

  @Test(arguments: [
    "queue 'a' in vhost '/': rabbit_fifo:apply/3 (src/rabbit_fifo.erl)\n\n",
    "https://github.com/rabbitmq/ra/pull/508 and /usr/lib/rabbitmq/bin",
  ])
  func kept(text: String) {
    #expect(Redaction(hiding: []).apply(to: text) == Array(text.utf8))
  }
}
