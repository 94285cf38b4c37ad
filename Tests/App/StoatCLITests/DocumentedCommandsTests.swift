import TestNeeds
import TestSupport
import Testing

/// The command lines in the documentation are accepted by the real argument parser.
@Suite(.needs(.processes)) struct DocumentedCommandsTests {
  private func pages(under directory: String) -> [String] {
    ProjectFiles.names(in: directory).flatMap { name -> [String] in
      let path = "\(directory)/\(name)"
      return name.hasSuffix(".md") ? [path] : pages(under: path)
    }
  }

  @Test func everyDocumentedCommandParses() async throws {
    var count = 0
    for page in ["README.md", "CHANGELOG.md", "CONTRIBUTING.md"] + pages(under: "docs") {
      for words in ShellCommands.find(inMarkdown: try ProjectFiles.text(page)) {
        let problem = try await usageError(in: words)
        let line = words.joined(separator: " ")
        #expect(problem == nil, "\(page): \(line)")
        count += 1
      }
    }
    #expect(count >= 20)
  }

  @Test func theCommandsOfTheExampleWorkflowParse() async throws {
    let text = try ProjectFiles.text("docs/examples/github-actions.yml")
    let commands = ShellCommands.find(inShell: text)
    #expect(commands.count == 2)
    for words in commands {
      let problem = try await usageError(in: words)
      let line = words.joined(separator: " ")
      #expect(problem == nil, "\(line)")
    }
  }

  @Test(arguments: [
    "stoat compare --sead 1", "stoat compare --seed SEED", "stoat kompare", "stoat export run",
    "stoat broker --lisen 127.0.0.1:5673", "stoat-node relay --socket a",
  ])
  func aWrongCommandIsRejected(line: String) async throws {
    let words = try #require(ShellCommands.find(inShell: line).first)
    let problem = try await usageError(in: words)
    #expect(problem != nil)
  }

  private static let shellCases: [(String, [[String]])] = [
    ("$ .build/release/stoat doctor  # stoat heal", [["stoat", "doctor"]]),
    ("stoat plan \\\n  --seed 2 >plan.json 2>&1", [["stoat", "plan", "--seed", "2"]]),
    ("A=b stoat plan | stoat test - && echo stoat", [["stoat", "plan"], ["stoat", "test", "-"]]),
    ("stoat report --expect 'a>0 #b' \"c d\"", [["stoat", "report", "--expect", "a>0 #b", "c d"]]),
    ("stoat check <(zcat a.gz)", [["stoat", "check", "/dev/fd/63"]]),
    ("- run: stoat heal", [["stoat", "heal"]]),
    ("cd stoat; make demo", []),
  ]

  @Test func shellSyntaxIsRemoved() {
    for (text, expected) in Self.shellCases {
      #expect(ShellCommands.find(inShell: text) == expected)
    }
  }

  @Test func onlyCodeBlocksAreRead() {
    let lines = [
      "stoat prose", "    stoat continued prose", "", "    stoat indented", "", "```text",
      "stoat output", "```", "```sh", "stoat fenced", "```",
    ]
    let found = ShellCommands.find(inMarkdown: lines.joined(separator: "\n"))
    #expect(found == [["stoat", "indented"], ["stoat", "fenced"]])
  }
}
