import Coverage
import Harness
import LogScans
import Systems
import TestNeeds
import Testing

@Suite(.needs(.processes)) struct LogSituationsTests {
  private func tally(_ lines: [String]) -> [String] {
    var logs = RabbitMQLogSituations()
    let text = lines.map { "2026-12-01 13:27:18.123456+00:00 \($0)\n" }.joined()
    logs.read(Array(text.utf8))
    return logs.situations.counts.map { "\($0.situation.name)#\($0.count)" }
  }

  @Test func linesThatDifferInNamesAndNumbersShareATemplate() {
    let found = tally([
      "[notice] <0.1.0> queue 'a' in vhost '/': candidate -> leader in term: 2",
      "[notice] <0.2.0> queue 'b c' in vhost '/': candidate -> leader in term: 17",
      "[warning] <0.3.0> closing <0.9.0> (127.0.0.1:5 -> r1@n1): {a,[b]} missed heartbeats.",
      "[info] <0.4.0> Running boot step database defined by app rabbit",
    ])
    let expected = [
      "election-won#2", "log:closing missed heartbeats#1",
      "log:queue in vhost candidate leader in term#1",
    ]
    #expect(found == expected)
  }

  @Test func aCrashReportContributesItsFirstLineAndItsException() {
    let found = tally([
      "[error] <0.1.0>   crasher:", "[error] <0.1.0>     registered_name: some_name",
      "[error] <0.1.0>     exception error: no function clause matching",
    ])
    #expect(found == ["log:crasher#1", "log:exception error no function clause matching#1"])
  }

  @Test func templatesAreBounded() {
    let letters = Array("abcdefghijklmnopqrst")
    var lines: [String] = []
    for first in letters {
      for second in letters { lines.append("[error] <0.\(lines.count).0> \(first)\(second)") }
    }
    #expect(tally(lines).count == 200)
  }
}
