import TestNeeds
import Testing

@testable import RemoteHosts

@Suite(.needs(.processes)) struct HostSurveyTests {
  private static let lines = [
    "welcome", "stoat-host:machine=Linux x86_64", "stoat-host:user=me",
    "stoat-host:connection=1.2.3.4 5 6.7.8.9 10", "stoat-host:directory=/srv/a=b",
    "stoat-host:place=abc 1:2", "stoat-host:digest=beef  -",
    "stoat-host:end=.",
  ]

  @Test func answersAreFoundAmongOtherWords() throws {
    let text = Self.lines.joined(separator: "\r\n")
    let survey = try #require(HostSurvey(text, digest: "beef"))
    #expect(survey.machine == "Linux x86_64" && survey.directory == "/srv/a=b")
    #expect(survey.address == "6.7.8.9")
    #expect(survey.hasProgram && survey.program("beef") == "/srv/a=b/bin/stoat-node-beef")
    #expect(HostSurvey(text, digest: "dead")?.hasProgram == false)
  }

  @Test(arguments: 1..<lines.count)
  func anAnswerThatLacksALineIsNone(missing: Int) {
    var lines = Self.lines
    lines.remove(at: missing)
    let isSpare = ["digest", "connection"].contains { Self.lines[missing].contains($0) }
    #expect((HostSurvey(lines.joined(separator: "\n"), digest: "beef") == nil) != isSpare)
  }
}
