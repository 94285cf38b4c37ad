import Foundation
import Testing

/// docs/tutorial.md shows the code that is built and tested beside this file, and changes that fit
/// the files of today.
@Suite struct TutorialTextTests {
  /// A block of code, with the path that stands above it.
  private struct Block {
    var path: String
    var language: Substring
    var lines: [Substring] = []
  }

  private static func text(_ path: String) throws -> String {
    let root = (0..<3).reduce(URL(filePath: #filePath)) { url, _ in
      url.deletingLastPathComponent()
    }
    return try String(contentsOf: root.appending(path: path), encoding: .utf8)
  }

  private static func tested(_ name: String) throws -> String {
    try text("Tests/TutorialTests/\(name)")
  }

  /// The blocks of a language that have a path.
  private static func blocks(_ language: String) throws -> [Block] {
    var blocks: [Block] = []
    var path: String?
    var open: Block?
    for line in try text("docs/tutorial.md").split(
      separator: "\n", omittingEmptySubsequences: false)
    {
      if line.hasPrefix("```") {
        if let block = open { blocks.append(block) }
        open = path.map { Block(path: $0, language: line.dropFirst(3)) }
        path = nil
      } else if open != nil {
        open?.lines.append(line)
      } else if line.hasPrefix("**`"), line.hasSuffix("`**") {
        path = String(line.dropFirst(3).dropLast(3))
      }
    }
    return blocks.filter { $0.language == language }
  }

  @Test func wholeFilesAreThoseThatAreTested() throws {
    let files = try Self.blocks("swift")
    #expect(files.count == 2)
    for file in files {
      let name = try #require(file.path.split(separator: "/").last)
      // In its own module a file sees what it needs without that import.
      let tested = try Self.tested(String(name))
        .replacing(/@testable import (?:Workloads|Checkers)\n\n/, with: "")
      #expect(file.lines.joined(separator: "\n") + "\n" == tested, "\(file.path)")
    }
  }

  @Test func changesFitTheFilesOfToday() throws {
    let changes = try Self.blocks("diff")
    #expect(changes.count == 3)
    for change in changes {
      let file = try Self.text(change.path)
      for hunk in change.lines.split(separator: "@@") {
        let old = hunk.filter { !$0.hasPrefix("+") }.map { $0.dropFirst() }
        #expect(file.ranges(of: old.joined(separator: "\n") + "\n").count == 1, "\(change.path)")
      }
    }
  }

  @Test func theRowOfTheGuaranteeCompiles() throws {
    let change = try #require(
      try Self.blocks("diff").first { $0.path.hasSuffix("Guarantee.swift") })
    let row = change.lines.split(separator: "@@").last?.filter { $0.hasPrefix("+") } ?? []
    #expect(row.count > 1)
    let text = row.map { $0.dropFirst() }.joined(separator: "\n")
    #expect(try Self.tested("PromptDeliveryRow.swift").contains(text))
  }
}
