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
    let rabbitMQ = "RabbitMQ " + Readable.printable(identity.systemVersion)
    return "Assessment of " + (assessment.isRabbitMQ ? rabbitMQ : identity.system)
  }

  /// The cluster, and how much was run.
  private var scope: String {
    let cluster = assessment.plan.cluster
    var parts = [Readable.counted(cluster.nodes, "node")]
    if assessment.results.first?.run.isAttached != true {
      parts.append("partition handling \(cluster.partitionHandling.rawValue)")
      parts.append("net tick \(Readable.setting(cluster.netTick))")
    }
    let runs = Readable.counted(assessment.results.count, "run")
    parts.append("\(runs) in \(Readable.duration(assessment.elapsed))")
    return parts.joined(separator: " · ")
  }

  private var answer: [AssessmentBlock.Line] {
    let sentences = AssessmentAnswer(assessment: assessment, links: links).sentences
    let disclaimer: AssessmentBlock.Line = [.text(Self.disclaimer)]
    return assessment.isRabbitMQ ? sentences : sentences + [disclaimer]
  }

  private var blocks: [AssessmentBlock] {
    var footer: AssessmentBlock.Line = []
    if let start = assessment.results.first?.run.identity.startedAtUnixNanoseconds {
      footer.append(.text("Started \(Readable.time(unixNanoseconds: start)). "))
    }
    footer.append(.text("Budget: \(Readable.setting(assessment.budget)). To repeat it: "))
    footer.append(.code(assessment.command))
    return AssessmentSections(assessment: assessment, links: links).blocks + [.note(footer)]
  }

  /// Green only if nothing at all was lost.
  private var tone: Tone {
    let isClean = assessment.results.allSatisfy { $0.verdict == .valid }
    return assessment.verdict == .valid && !isClean ? .doubtful : assessment.verdict.tone
  }

  package var html: String {
    let paragraphs = answer.map { Markup.tag("p", [:], $0.markup) }
    let header = Markup.tag(
      "header", [:], .tag("p", ["class": "eyebrow"], Markup("Stoat · " + scope)),
      .tag("h1", [:], Markup(title)),
      .tag("div", ["class": "verdict \(tone.style ?? "")"], joining: paragraphs))
    let content: [Markup] = [header] + blocks.map(\.markup)
    return HTMLDocument.text(
      title: Markup(title), style: AssessmentTable.sheet,
      body: [.tag("main", ["class": "wide"], joining: content)])
  }

  package var markdown: String {
    var parts = ["# " + MarkdownText.plain(title), MarkdownText.plain(scope)]
    parts.append(answer.map(\.markdown).joined(separator: " "))
    parts += blocks.map(\.markdown)
    return parts.joined(separator: "\n\n") + "\n"
  }

  /// One screen that ends with the path of the page, if that was written.
  package func summary(style: TerminalStyle, exitCode: Int32, page: String?) -> String {
    var lines = [style.paint(title, .strong)]
    lines += TextWrapping.lines(scope, width: style.width)
    lines += TextWrapping.lines(answer.map(\.plainText).joined(separator: " "), width: style.width)
    let table = AssessmentTable(assessment, links: links).lines(style)
    if !table.isEmpty { lines += [""] + table }
    lines.append("Exit code \(exitCode).")
    if let page { lines.append("Report: \(Readable.printable(page))") }
    return lines.joined(separator: "\n")
  }
}
