import Environment

/// The imports, variables and functions of Assets/reproduce.py that some lines need.
///
/// A line there that ends with `# if NAME` is kept only if the lines use that name, and one with
/// `# unless NAME` only if they do not.
struct ScriptParts {
  private struct Part {
    let name: String
    var lines: [String]

    var isFunction: Bool { lines[0].hasBytePrefix("def ") }
  }

  private(set) var lines: [String] = []

  init(_ source: String, usedBy main: [String]) {
    var used = Self.names(in: main)
    let parts = Self.parts(of: source.textLines.dropFirst().compactMap { Self.select($0, used) })
    // A part refers only to earlier ones.
    var kept: [Part] = []
    for part in parts.reversed() where used.contains(part.name) {
      used.formUnion(Self.names(in: part.lines))
      kept.insert(part, at: 0)
    }
    for part in kept {
      let followsImports = lines.last?.hasBytePrefix("import pika") == true
      if part.isFunction {
        lines += ["", ""]
      } else if part.name == "pika" || followsImports {
        lines.append("")
      }
      lines += part.lines
    }
  }

  private static func select(_ line: String, _ used: Set<String>) -> String? {
    guard line.contains(byte: "#"), let match = line.wholeMatch(of: #/(.*)  # (if|unless) (\w+)/#)
    else { return line }
    return used.contains(String(match.3)) == (match.2 == "if") ? String(match.1) : nil
  }

  private static func parts(of lines: [String]) -> [Part] {
    var parts: [Part] = []
    let definition = #/(?:from \S+ )?(?:import |def )?(\w+)/#
    for line in lines {
      if let match = line.prefixMatch(of: definition) {
        parts.append(Part(name: String(match.1), lines: [line]))
      } else if !parts.isEmpty {
        parts[parts.count - 1].lines.append(line)
      }
    }
    return parts.map {
      Part(name: $0.name, lines: $0.lines.reversed().drop { $0.isEmpty }.reversed())
    }
  }

  /// The words of the code, without comments, documentation, plain strings and attributes.
  private static func names(in lines: [String]) -> Set<String> {
    let ignored = #/ *""".*"""|\bf"|(?:[( ,\[])"(?:[^"\\]|\\.)*"|# .*|\.\w+/#
    let code = lines.map { $0.replacing(ignored, with: " ") }
    return Set(
      code.flatMap { $0.split { !$0.isLetter && !$0.isNumber && $0 != "_" } }.map(String.init))
  }
}
