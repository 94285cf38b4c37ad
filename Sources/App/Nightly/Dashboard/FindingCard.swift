import Judging
import Report

/// The findings of one cause, as the index and a night's page show them.
struct FindingCard {
  let group: FindingGroup

  var anchor: String { Self.anchor(of: finding) }
  private var finding: TrackedFinding { group.first }

  private static func anchor(of finding: TrackedFinding) -> String { "finding-" + finding.id }

  /// The card, with a sentence that links to `address`.
  func markup(address: String, evidence: [Markup] = []) -> Markup {
    let advice = FindingAdvice(group)
    let kind =
      (finding.status == .notSeenAgain ? "Not seen again" : advice.kind).map {
        DashboardPage.badge($0, style: style)
      } ?? Markup()
    let link = Markup.tag("a", ["href": address], Markup(advice.consequence ?? finding.sentence))
    var content = [Markup.tag("h3", [:], kind, link)]
    if advice.consequence != nil { content.append(DashboardPage.paragraph(finding.sentence)) }
    for other in group.findings.dropFirst() {
      content.append(.tag("p", ["id": Self.anchor(of: other)], Markup(other.sentence)))
    }
    content.append(DashboardPage.paragraph(finding.occurrence, style: "note"))
    content.append(advice.causeLines.map(Block.paragraph).markup())
    content.append(DashboardPage.paragraph(advice.instruction, style: "step"))
    let lines = advice.commands.map { advice.step == .accept ? "- " + $0 : $0 }
    if !lines.isEmpty { content.append([Block.code(lines)].markup()) }
    if let (instruction, entries) = advice.interimAcceptance {
      content.append(DashboardPage.paragraph(instruction, style: "step"))
      content.append([Block.code(entries.map { "- " + $0 })].markup())
    }
    content.append(.tag("details", [:], joining: details + evidence))
    let words = group.findings.flatMap { [$0.id, $0.title, $0.detail, $0.sentence] }
    var terms = FilterTerms(
      text: words + [advice.kind ?? ""] + finding.cell.searchTerms,
      statuses: [finding.status.rawValue, style])
    if let type = finding.signature.queueType { terms.types = [type] }
    return terms.tag("article", id: anchor, style: "finding " + style, content)
  }

  private var details: [Markup] {
    var content = [Markup.tag("summary", [:], "Details")]
    for member in group.findings {
      let facts = [member.title, "first seen in \(member.firstSeen)", "ID " + member.id]
      content.append(DashboardPage.paragraph(member.detail))
      content.append(DashboardPage.paragraph(facts.joined(separator: " · "), style: "note"))
    }
    // A label omits the options that all cells of its night have.
    return content + [DashboardPage.paragraph(finding.cell.settingsLine, style: "note")]
  }

  private var style: String {
    if finding.acceptance != nil { return "accepted" }
    if finding.isSeenTonight { return "failing" }
    return finding.status == .notSeenAgain ? "not-seen-again" : "not-retested"
  }
}
