/// Finds the `stoat` and `stoat-node` commands in shell text and in Markdown code blocks.
enum ShellCommands {
  /// Prompts, keywords and YAML keys that may precede the name of a program.
  private static let prefixes: Set<String> = [
    "$", "-", "run:", "!", "if", "then", "else", "do", "exec", "env", "nohup", "sudo", "time",
  ]

  /// The commands in indented code blocks and in fenced ones that are not tagged `text`.
  static func find(inMarkdown text: String) -> [[String]] {
    var code: [Substring] = []
    var fenceTag: Substring?
    var mayBeIndentedCode = true
    for line in text.split(separator: "\n", omittingEmptySubsequences: false) {
      let content = line.drop { $0 == " " }
      if content.hasPrefix("```") {
        fenceTag = fenceTag == nil ? content.dropFirst(3) : nil
      } else if let fenceTag {
        if fenceTag != "text" { code.append(line) }
      } else if mayBeIndentedCode, line.hasPrefix("    ") {
        code.append(line)
      } else {
        mayBeIndentedCode = content.isEmpty
      }
    }
    return find(inShell: code.joined(separator: "\n"))
  }

  /// Each command as its words, beginning with the program's name without its directory.
  static func find(inShell text: String) -> [[String]] {
    var found: [[String]] = []
    for line in text.replacing("\\\n", with: " ").split(separator: "\n") {
      for words in ShellLine(line).commands {
        let command = words.drop { prefixes.contains($0) || $0.contains("=") }
        guard let program = command.first?.split(separator: "/").last,
          program == "stoat" || program == "stoat-node"
        else { continue }
        found.append([String(program)] + Array(command.dropFirst()))
      }
    }
    return found
  }
}

/// One line of shell, split into commands and words, without redirections and comments.
private struct ShellLine {
  private(set) var commands: [[String]] = []
  private var words: [String] = []
  private var word: String?
  private var isRedirection = false

  init(_ line: Substring) {
    var quote: Character?
    var isEscaped = false
    for character in line {
      if isEscaped {
        append(String(character))
        isEscaped = false
      } else if character == "\\", quote != "'" {
        isEscaped = true
      } else if character == quote {
        quote = nil
      } else if quote != nil {
        append(String(character))
      } else if character == "'" || character == "\"" {
        quote = character
        append("")
      } else if character == "#", word == nil {
        break
      } else {
        read(unquoted: character)
      }
    }
    endCommand()
  }

  private mutating func read(unquoted character: Character) {
    switch character {
    case " ", "\t": endWord()
    case "<", ">":
      // The 2 of 2>&1 is a file descriptor.
      if word == "1" || word == "2" { word = nil }
      endWord()
      isRedirection = true
    case "&" where isRedirection && word == nil: break
    case "(" where isRedirection:
      // The shell replaces <(…) with a path.
      words.append("/dev/fd/63")
      endCommand()
    case "|", "&", ";", "(", ")": endCommand()
    default: append(String(character))
    }
  }

  private mutating func append(_ text: String) {
    word = (word ?? "") + text
  }

  private mutating func endWord() {
    guard let finished = word else { return }
    if !isRedirection { words.append(finished) }
    word = nil
    isRedirection = false
  }

  private mutating func endCommand() {
    endWord()
    commands.append(words)
    words = []
    isRedirection = false
  }
}
