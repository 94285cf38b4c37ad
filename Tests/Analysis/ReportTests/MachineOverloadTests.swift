import Harness
import Judging
import Testing

@testable import Report

/// Times from an overloaded machine are qualified wherever they are shown.
@Suite struct MachineOverloadTests {
  private static let processors = EnvironmentSetting("machine of Stoat, processors", "2 (AMD EPYC)")

  @Test(
    arguments: [
      ("load average at the end", "28.1", "a load average of 28.1 on 2 processors"),
      ("load average, worst", "8.0", "a load average of 8.0 on 2 processors"),
      ("load average, worst", "7.9", nil), ("load average, worst", "nan", nil),
      ("processor time used", "975 ‰", "its processors were 97% busy"),
      ("processor time used", "600 ‰", nil), ("processor time stolen", "40 ‰", nil),
      ("processor time stolen", "310 ‰", "other virtual machines took 31% of its processor time"),
    ] as [(String, String, String?)])
  func evidence(name: String, value: String, expected: String?) {
    #expect(
      MachineOverload([Self.processors, EnvironmentSetting(name, value)])?.evidence == expected)
  }

  @Test(arguments: [("1.5", false), ("28.1", true)])
  func everyReportWarns(load: String, isOverloaded: Bool) {
    var result = AssessmentReportTests.result("a")
    result.run.environment += [Self.processors, EnvironmentSetting("load average, worst", load)]
    let style = TerminalStyle(colour: false)
    let assessment = AssessmentReport(
      AssessmentReportTests.assessment([AssessmentReportTests.scenario([result])]))
    let (run, series) = (RunReport(result), CampaignReport([result, result]))
    let texts = [
      run.html, run.markdown, run.text(style), TerminalSummary(result, style: style).text,
      JUnitReport([result]).text, CampaignTable([result]).text, series.html, series.markdown,
      assessment.html, assessment.markdown,
      assessment.summary(style: style, exitCode: 0, page: nil),
    ]
    #expect(texts.map { $0.contains("was overloaded") } == texts.map { _ in isOverloaded })
  }
}
