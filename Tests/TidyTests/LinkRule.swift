import Foundation

extension Rule {
  /// Relative links in the manual lead to a packaged file, and anchors to one of its headings.
  static let links = Rule(
    "Every relative link in the manual has a target",
    samples: [
      .bad("docs/a.md", "one\nsee [b](missing.md)", line: 2),
      .bad("README.md", "![a picture](docs/missing.svg)"),
      .bad("README.md", "![a picture](docs/missing.png)"),
      .bad("CONTRIBUTING.md", "[above](../CONTRIBUTING.md)"),
      .bad("docs/a.md", "# One\n[two\nlines](../docs/a.md#two)", line: 3),
      .bad("docs/a.md", "```sh\n# comment\n```\n[a](#comment)", line: 4),
      .good("docs/a.md", "## The `a.b` file, in-depth\n[a](a.md#the-ab-file-in-depth)"),
      .good("docs/a.md", "# One\n# One\n[a](#one) [b](#one-1) [folder](../docs/)"),
      .good("docs/a.md", "[web](https://example.com/a#b) `[a](b)`\n```\n[a](b)\n```"),
    ],
    overall: { texts in
      texts.filter(\.isManualPage).flatMap { page in page.brokenLinks(among: texts) }
    })
}

extension SourceText {
  /// What scripts/install copies to share/doc/stoat.
  private static let packaged = [
    "README.md", "CONTRIBUTING.md", "docs", "scripts/matrices", "Examples/PromptDelivery",
    "Examples/Orders", "CHANGELOG.md", "SECURITY.md",
  ]

  fileprivate var isManualPage: Bool {
    path.hasSuffix(".md") && (path.hasPrefix("docs/") || !path.contains("/"))
  }

  fileprivate func brokenLinks(among texts: [SourceText]) -> [Violation] {
    var violations: [Violation] = []
    for (index, line) in prose.enumerated() {
      for link in Self.linkTargets(in: line) where !resolves(link, among: texts) {
        violations.append(Violation(path: path, line: index + 1, what: link))
      }
    }
    return violations
  }

  /// The lines of a Markdown page, with those of fenced code blocks left empty.
  private var prose: [String] {
    var result: [String] = []
    var isCode = false
    for line in lines {
      let isFence = line.drop(while: { $0 == " " }).hasPrefix("```")
      if isFence { isCode.toggle() }
      result.append(isCode || isFence ? "" : line)
    }
    return result
  }

  /// The anchors that GitHub gives to the headings of a Markdown page.
  private var anchors: Set<String> {
    var result: Set<String> = []
    for line in prose where line.hasPrefix("#") {
      let title: String = line.drop(while: { $0 == "#" || $0 == " " }).lowercased()
      let kept: String = title.filter { $0.isLetter || $0.isNumber || " -_".contains($0) }
      let anchor = kept.replacingOccurrences(of: " ", with: "-")
      var candidate = anchor
      var repeats = 0
      while !result.insert(candidate).inserted {
        repeats += 1
        candidate = "\(anchor)-\(repeats)"
      }
    }
    return result
  }

  /// The targets of the relative links and images on a line, outside code spans.
  private static func linkTargets(in line: String) -> [String] {
    var text = ""
    for (index, part) in line.components(separatedBy: "`").enumerated() where index % 2 == 0 {
      text += part
    }
    let targets: [String] = text.components(separatedBy: "](").dropFirst().map { rest in
      String(rest.prefix(while: { $0 != ")" && $0 != " " }))
    }
    return targets.filter { !$0.contains(":") }
  }

  private func resolves(_ link: String, among texts: [SourceText]) -> Bool {
    let parts = link.components(separatedBy: "#")
    guard let target = destination(of: parts[0]) else { return false }
    guard Self.packaged.contains(where: target.hasPrefix) else { return false }
    if target.hasSuffix(".png") {
      return FileManager.default.fileExists(atPath: Checkout.root.appending(path: target).path)
    }
    guard let page = texts.first(where: { $0.path == target }) else {
      return parts.count == 1 && texts.contains(where: { $0.path.hasPrefix(target + "/") })
    }
    return parts.count == 1 || page.anchors.contains(parts[1])
  }

  /// The path from the package root that `relative` names; nil if it leaves the package.
  private func destination(of relative: String) -> String? {
    if relative.isEmpty { return path }
    var components = path.components(separatedBy: "/")
    components.removeLast()
    for component in relative.components(separatedBy: "/") {
      if component == ".." {
        if components.isEmpty { return nil }
        components.removeLast()
      } else if component != "." && !component.isEmpty {
        components.append(component)
      }
    }
    return components.joined(separator: "/")
  }
}
