extension ApplicationRecord.Program {
  /// Shell commands that prepare or repeat the program.
  private static let preparations: Set<Substring> = [
    "cd", "sleep", "test", "[", "export", "set", ".", "source", "while", "until", "for", "echo",
  ]
  /// Words that only start the program, without their version numbers.
  private static let launchers: Set<Substring> = [
    "exec", "env", "do", "sh", "bash", "python", "node", "ruby", "php", "java", "dotnet", "bundle",
    "npx", "uv", "poetry", "go", "run",
  ]

  /// A short name from its command, such as `shop.py consume`.
  package var name: String {
    let commands = command.split { ";&|\n".contains($0) }.map {
      $0.split(whereSeparator: \.isWhitespace)
    }
    var words = (commands.first { !Self.preparations.contains($0.first ?? "cd") } ?? [])[...]
    while let word = words.popFirst() {
      let file = word.filter { !"\"'".contains($0) }.split(separator: "/").last ?? ""
      if ["-cp", "-classpath"].contains(word) { words = words.dropFirst() }
      let isLauncher =
        Self.launchers.contains(file.prefix { !$0.isNumber }) && !file.hasSuffix(".py")
      if word.hasPrefix("-") || word.contains("=") || isLauncher || file.isEmpty { continue }
      let role = words.first.flatMap { $0.allSatisfy(\.isLetter) ? " " + $0 : nil }
      return String((file + (role ?? "")).prefix(40))
    }
    return String(command.prefix(40))
  }
}
