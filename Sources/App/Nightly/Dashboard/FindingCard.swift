import Judging
import Report

/// A finding as the index and a night's page show it.
struct FindingCard {
  let finding: TrackedFinding

  var anchor: String { "finding-" + finding.id }

  /// The section of these cards.
  static func section(_ cards: [Markup]) -> Markup {
    let none = DashboardPage.paragraph("No findings.", style: "faint")
    return DashboardPage.section("Findings", id: "findings", cards.isEmpty ? [none] : cards)
  }

  /// The card, with a title that links to `address`.
  func markup(address: String, evidence: [Markup] = []) -> Markup {
    var heading = DashboardPage.badge(finding.statusText, style: style)
    if finding.acceptance != nil { heading += DashboardPage.badge("accepted", style: "accepted") }
    heading += Markup.tag("a", ["href": address], Markup(finding.title))
    var content = [Markup.tag("h3", [:], heading), DashboardPage.paragraph(finding.detail)]
    if let reason = finding.acceptance {
      content.append(DashboardPage.paragraph("Accepted: " + reason))
    } else if let day = finding.expiredAcceptance {
      content.append(DashboardPage.paragraph("Its acceptance expired on \(day).", style: "bad"))
    }
    let facts: [String] = [
      finding.cell.label, "first seen in \(finding.firstSeen)", "ID " + finding.id,
    ]
    content.append(DashboardPage.paragraph(facts.joined(separator: " · "), style: "note"))
    // A label omits the options that all cells of its night have.
    content.append(DashboardPage.paragraph(finding.cell.settingsLine, style: "note"))
    var terms = FilterTerms(
      text: [finding.id, finding.title, finding.detail] + finding.cell.searchTerms,
      statuses: [finding.status.rawValue, style])
    if let type = finding.signature.queueType { terms.types = [type] }
    return terms.tag("article", id: anchor, style: "finding " + style, content + evidence)
  }

  private var style: String {
    if finding.acceptance != nil { return "accepted" }
    if finding.isSeenTonight { return "failing" }
    return finding.status == .notSeenAgain ? "not-seen-again" : "not-retested"
  }
}
