extension Rule {
  /// A clone lies anywhere and alone. The needles are put together so as not to find themselves.
  static let machinePaths = Rule(
    "No text names a path of one machine, or one outside the package",
    samples: [
      .bad("docs/a.md", "one\nsee /" + "work/main", line: 2),
      .bad("scripts/a", "cd /" + "root/x"),
      .bad("Sources/A/B.swift", "let a = \"/" + "home/me\""),
      .bad("README.md", "read `../" + "shared/a.md`"),
      .good("docs/a.md", "runs/" + "work/a, ~/work/b, workshop, roots and homes"),
    ]
  ) { file in
    let needles = ["/" + "root/", "/" + "work/", "/" + "home/", "/tmp/" + "helpers"]
    let slash = UInt8(ascii: "/")
    return file.lines.enumerated().filter { $1.utf8.contains(slash) }.flatMap { index, line in
      let inside = line.contains(".." + "/shared") ? [".." + "/shared"] : []
      let found = inside + needles.filter { names($0, in: line) }
      return found.map { (line: index + 1, what: $0) }
    }
  }

  /// Whether `line` has `path` where a path begins, so not in the middle of a longer one.
  private static func names(_ path: String, in line: String) -> Bool {
    var rest = line[...]
    while let place = rest.firstRange(of: path) {
      let before = line[..<place.lowerBound].last
      let isMiddle = before.map { $0.isLetter || $0.isNumber || "~._-}*".contains($0) } ?? false
      if !isMiddle { return true }
      rest = rest[place.upperBound...]
    }
    return false
  }
}
