import Configurations
import Harness
package import Judging
import Operations

/// An assessment as a self-contained page, as Markdown and as a terminal summary.
package struct AssessmentReport {
  private static let disclaimer =
    "The system under test is not RabbitMQ: these results are no evidence about RabbitMQ."

  private let assessment: Assessment
  private let links: RunReportLinks

  /// `links` has the path of each run's report as seen from the page, by run directory.
  package init(_ assessment: Assessment, links: [String: String] = [:]) {
    self.assessment = assessment
    self.links = RunReportLinks(paths: links)
  }

  private var title: String {
    if let name = assessment.systemName { return "Assessment of " + name }
    guard let identity = assessment.results.first?.run.identity else { return "Assessment" }
    let rabbitMQ = "RabbitMQ " + Readable.printable(assessment.versions.joined(separator: " to "))
    return "Assessment of " + (assessment.isRabbitMQ ? rabbitMQ : identity.systemText)
  }

  /// The cluster, and how much was run.
  private var scope: String {
    let cluster = assessment.plan.cluster
    var parts = [Readable.counted(cluster.nodes, "node")]
    if assessment.results.first.map({ !$0.run.isAttached || $0.run.isDisrupted }) != false {
      parts.append("partition handling \(cluster.partitionHandling.rawValue)")
      parts.append("net tick \(Readable.setting(cluster.netTick))")
    }
    let runs = Readable.counted(assessment.results.count, "run")
    parts.append("\(runs) in \(Readable.duration(assessment.elapsed))")
    return parts.joined(separator: " · ")
  }

  private var answer: [RichText] {
    var sentences = AssessmentAnswer(assessment: assessment, links: links).sentences
    if Recommendation(assessment) == .move {
      sentences.append(.text(TestedRoute(assessment).limits))
    }
    return assessment.isRabbitMQ ? sentences : sentences + [.text(Self.disclaimer)]
  }

  private var headline: String { Recommendation(assessment).headline(for: assessment) }

  private var document: Document {
    let start = assessment.results.first?.run.identity.startText.map { "Started \($0). " } ?? ""
    let footer = "\(start)Budget: \(Readable.setting(assessment.budget)). To repeat it: "
    let overview = AssessmentOverview(assessment: assessment, answer: answer)
    let sections = AssessmentSections(assessment: assessment, links: links)
    return Document(
      title, scope: scope,
      opening: [.banner(headline, tone, overview.lead)] + overview.continuation + overview.figures,
      body: [sections.application] + overview.sections,
      details: sections.blocks + [.note(.text(footer) + .code(assessment.command))])
  }

  /// Green only if nothing at all was lost.
  private var tone: Tone {
    let isClean = assessment.results.allSatisfy { $0.verdict == .valid }
    return assessment.verdict == .valid && !isClean ? .doubtful : assessment.verdict.tone
  }

  package var html: String {
    document.html(
      isWide: true, style: AssessmentTable.sheet + BeforeAfterChart.sheet + AssessmentOverview.sheet
    )
  }
  package var markdown: String { document.markdown }

  /// One screen that ends with the path of the page, if that was written.
  package func summary(style: TerminalStyle, exitCode: Int32, page: String?) -> String {
    var lines = [style.paint(title, .strong)]
    lines += TextWrapping.lines(scope, width: style.width)
    lines += TextWrapping.lines(
      ([headline + "."] + answer.map(\.plainText)).joined(separator: " "), width: style.width)
    let table = AssessmentTable(assessment, links: links).lines(style)
    if !table.isEmpty, assessment.applicationResults.isEmpty { lines += [""] + table }
    if assessment.applicationResults.isEmpty,
      assessment.measured.contains(where: { $0.results.count > max(1, $0.plans.count) })
    {
      lines.append("Counts are sums over the runs of each scenario.")
    }
    if let warning = MachineOverload.warning(about: assessment.results.map(\.run)) {
      lines += TextWrapping.lines(warning, width: style.width)
    }
    for sentence in RuleCoverage(of: assessment.results.map(\.run)).sentences {
      lines += TextWrapping.lines(sentence, width: style.width)
    }
    if let changes = ChangeList(assessment.results.map(\.run)).sentence {
      lines += TextWrapping.lines(changes, width: style.width)
    }
    if let command = assessment.continuation {
      lines.append("To continue it: \(Readable.printable(command))")
    }
    if let rehearsal = assessment.migration.rehearsal {
      lines.append("To test the move itself: \(Readable.printable(rehearsal))")
    }
    lines.append("Exit code \(exitCode).")
    if let failed = assessment.results.first(where: { $0.verdict == .invalid }) {
      lines.append(
        "A run for stoat check --explain: \(Readable.printable(failed.run.identity.directory))")
    }
    if let page { lines.append("Report: \(Readable.printable(page))") }
    return lines.joined(separator: "\n")
  }
}
