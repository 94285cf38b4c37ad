import Operations
import Report

/// The frame and the elements that all pages of the dashboard share.
enum DashboardPage {
  static let style = "dashboard.css"
  static let script = "dashboard.js"

  /// A whole page. `night` is set for the page in a night's directory.
  static func text(title: String, night: NightID? = nil, _ content: [Markup]) -> String {
    let head: [Markup] = [
      // Without an icon, browsers request /favicon.ico.
      Markup.tag("link", ["rel": "icon", "href": "data:,"]),
      Markup.tag("link", ["rel": "stylesheet", "href": "assets/" + style]),
      Markup.tag("script", ["src": "assets/" + script, "defer": "defer"]),
    ]
    let progress = Markup.tag(
      "div", ["id": "progress", "hidden": "hidden"], Markup.tag("strong"),
      Markup.tag("progress", ["aria-label": "Finished runs"]), Markup.tag("p", ["class": "note"]))
    let main = Markup.tag("main", ["class": "wide"], joining: [progress] + content)
    return Markup.page(
      title, head: head, body: .tag("body", ["data-night": night?.description], main))
  }

  /// A section that says how many of its items the filter shows.
  static func section(_ title: String, id: String, _ content: [Markup]) -> Markup {
    let heading = Markup.tag("h2", [:], Markup(title))
    let matches = Markup.tag("p", ["class": "matches", "role": "status"])
    return Markup.tag("section", ["id": id], joining: [heading, matches] + content)
  }

  static func paragraph(_ text: String, style: String? = nil) -> Markup {
    Markup.tag("p", ["class": style], Markup(text))
  }

  static func note(_ text: String) -> Markup { Markup.tag("span", ["class": "note"], Markup(text)) }

  static func badge(_ text: String, style: String) -> Markup {
    Markup.tag("span", ["class": "badge " + style], Markup(text))
  }

  /// A link to a file, by its path relative to the page.
  static func link(_ text: String, to path: String) -> Markup {
    Markup.tag("a", ["href": RichText.url(ofPath: path)], Markup(text))
  }

  /// The address of a night's page, relative to the store.
  static func address(of night: NightID, anchor: String? = nil) -> String {
    let page = "nights/\(night)/index.html"
    guard let anchor else { return page }
    return page + "#" + anchor
  }

  /// A table of runs, which becomes a list on a narrow screen.
  static func runTable(_ headings: [String], bodies: [Markup]) -> Markup {
    let cells = headings.map { Markup.tag("th", ["scope": "col"], Markup($0)) }
    let head = Markup.tag("thead", [:], Markup.tag("tr", [:], joining: cells))
    let table = Markup.tag("table", ["class": "runs"], joining: [head] + bodies)
    return Markup.scrolling(table, label: "Runs")
  }

  /// The filter's controls, which the script reveals.
  static func filter(statuses: [String]) -> Markup {
    let text = Markup.tag(
      "input", ["type": "search", "name": "q", "placeholder": "Filter", "aria-label": "Filter"])
    let status = menu(
      "status", label: "Status", all: "Any status", statuses.map { ($0, words($0)) })
    let type = menu(
      "type", label: "Queue type", all: "Any queue",
      QueueKind.allCases.map { ($0.rawValue, $0.displayName) })
    return Markup.tag(
      "form", ["class": "filter", "role": "search", "hidden": "hidden"], text, status, type)
  }

  /// `not run` for `not-run`.
  static func words(_ name: String) -> String {
    name.split(separator: "-").joined(separator: " ")
  }

  private static func menu(
    _ name: String, label: String, all: String, _ choices: [(String, String)]
  ) -> Markup {
    var options = [Markup.tag("option", ["value": ""], Markup(all))]
    for (value, text) in choices {
      options.append(Markup.tag("option", ["value": value], Markup(text)))
    }
    return Markup.tag("select", ["name": name, "aria-label": label], joining: options)
  }
}

/// What the filter knows about an element.
struct FilterTerms {
  var text: [String]
  var statuses: [String]
  /// Empty if the element concerns every queue type.
  var types: [QueueKind] = []

  func tag(
    _ name: StaticString, id: String? = nil, style: String? = nil, isOpen: Bool = false,
    _ content: [Markup]
  ) -> Markup {
    let words: String = text.joined(separator: " ")
    let status: String = statuses.joined(separator: " ")
    let kinds: String = types.map(\.rawValue).joined(separator: " ")
    let open: String? = isOpen ? "open" : nil
    let attributes: Markup.Attributes = [
      "id": id, "class": style, "open": open, "data-text": words, "data-status": status,
      "data-types": kinds,
    ]
    return Markup.tag(name, attributes, joining: content)
  }
}
