extension Rule {
  /// Someone who installed a package has no Makefile, no scripts and no build directory.
  static let installedMessages = Rule(
    "No message of the installed program refers to the checkout",
    samples: [
      .bad("Sources/A/B.swift", "let a = 1\nlet b = \"run make build\"", line: 2),
      .bad("Sources/A/B.swift", "let a = \"install it (make does this)\""),
      .bad("Checkers/B.swift", "let a = \"\"\"\n  See docs/a.md.\n  \"\"\"", line: 2),
      .bad("Workloads/B.swift", "let a = \"try 'swift build --product a'\""),
      .bad("Sources/App/Nightly/Assets/a.js", "show('.build/release/stoat');"),
      .bad("scripts/rabbitmq", "# one\nsay \"scripts/bootstrap installs it\"", line: 2),
      .bad("scripts/recount", "    scripts/recount RUN"),
      .bad("Sources/A/B.swift", "#if QUICK_BUILD\n#else\na(\"make build\")\n#endif", line: 3),
      .bad("Sources/A/B.swift", "#if QUICK_BUILD\n#endif\na(\"make build\")", line: 3),
      .good("Sources/A/B.swift", "#if QUICK_BUILD\na(\"run make build\")\n#endif"),
      .good("Sources/A/B.swift", "let a = make(b)  // as in `make demo` and scripts/install"),
      .good("Sources/A/B.swift", "let a = \"make it writable, or make tests shorter\""),
      .good("Sources/A/B.swift", "let a = \"https://example.com/docs/a\""),
      .good("scripts/rabbitmq", "#   scripts/rabbitmq VERSION"),
      .good("scripts/soak/a", "echo 'run make build'"),
    ]
  ) { file in
    var findings: [(line: Int, what: String)] = []
    let allowed: String? = checkoutExceptions[file.path]
    for (index, line) in file.shippedText.enumerated() {
      for reference in checkoutReferences(in: line) where reference != allowed {
        findings.append((line: index + 1, what: reference))
      }
    }
    return findings
  }

  /// These apply only if the program finds itself in a build directory or a checkout.
  private static let checkoutExceptions: [String: String] = [
    "Sources/App/Program/Paths.swift": "swift build",
    "scripts/recount": "../.build/release/stoat",
  ]

  private static let buildCommands: Set<String> = [
    "make bench", "make bootstrap", "make build", "make check", "make clean", "make demo",
    "make demo-rabbitmq", "make does", "make install", "make package", "make soak", "make test",
    "run make", "swift build", "swift run",
  ]

  private static func checkoutReferences(in line: String) -> [String] {
    let pieces: [Substring] = line.split { !$0.isLetter && !$0.isNumber && !"./-".contains($0) }
    let words: [String] = pieces.map { $0.hasSuffix(".") ? String($0.dropLast()) : String($0) }
    let paths: [String] = words.filter { word in
      word.hasPrefix("scripts/") || word.hasPrefix("docs/") || word.contains(".build/")
    }
    let pairs: [String] = zip(words, words.dropFirst()).map { first, second in
      "\(first) \(second)"
    }
    return paths + pairs.filter { buildCommands.contains($0) }
  }
}

extension SourceText {
  /// Line by line, the text that an installed program may show; empty for other files.
  fileprivate var shippedText: [String] {
    if isSource {
      // The quick build is never installed.
      var isQuickBuildOnly = false
      return zip(lines, zip(code, comments)).map { line, other in
        let statement = other.0.drop { $0 == " " }
        if ["#if", "#else", "#endif"].contains(where: statement.hasPrefix) {
          isQuickBuildOnly = statement == "#if QUICK_BUILD"
        }
        return isQuickBuildOnly ? "" : Self.literals(of: line, code: other.0, comment: other.1)
      }
    }
    let isShipped = ["scripts/rabbitmq", "scripts/recount"].contains(path)
    guard isShipped || path.hasPrefix("Sources/App/Nightly/Assets/") else { return [] }
    return lines.map { line in line.drop(while: { $0 == " " }).hasPrefix("#") ? "" : line }
  }

  /// The content of a line's string literals: what is neither code nor comment.
  private static func literals(of line: String, code: String, comment: String) -> String {
    var bytes: [UInt8] = []
    for (byte, other) in zip(line.utf8, zip(code.utf8, comment.utf8)) {
      let isLiteral = other.0 == Ascii.space && other.1 == Ascii.space
      let kept = isLiteral ? byte : Ascii.space
      if kept != Ascii.space || bytes.last != Ascii.space { bytes.append(kept) }
    }
    return String(decoding: bytes, as: UTF8.self)
  }
}
