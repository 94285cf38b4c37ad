import Foundation
import Testing

/// A fork that followed the tutorial of version 0.1.0 still compiles: its two new files are built
/// in this target, and its three changes, in fork.patch, apply to the current files.
@Suite struct ForkPatchTests {
  private struct Hunk {
    let path: String
    var lines: [Substring] = []
  }

  private func hunks() throws -> [Hunk] {
    var hunks: [Hunk] = []
    var path = ""
    for line in try checkoutFile("Tests/TutorialTests/fork.patch").split(separator: "\n") {
      if line.hasPrefix("+++ b/") {
        path = String(line.dropFirst(6))
      } else if line == "@@" {
        hunks.append(Hunk(path: path))
      } else if !hunks.isEmpty, !line.hasPrefix("--- a/") {
        hunks[hunks.count - 1].lines.append(line)
      }
    }
    return hunks
  }

  @Test func eachHunkAppliesInOnePlace() throws {
    let all = try hunks()
    #expect(all.count == 5 && Set(all.map(\.path)).count == 3)
    for hunk in all {
      let context = hunk.lines.filter { !$0.hasPrefix("+") }.map { $0.dropFirst() }
      let file = try checkoutFile(hunk.path)
      #expect(file.ranges(of: context.joined(separator: "\n") + "\n").count == 1, "\(hunk.path)")
    }
  }

  @Test func theFactsOfTheGuaranteeCompile() throws {
    let all = try hunks()
    let hunk = try #require(all.filter { $0.path.hasSuffix("Guarantee.swift") }.last)
    let added = hunk.lines.filter { $0.hasPrefix("+") }.map { $0.dropFirst() }
    let compiled = try checkoutFile("Tests/TutorialTests/PromptDeliveryRow.swift")
    #expect(added.count > 1)
    #expect(compiled.contains(added.joined(separator: "\n")))
  }
}
