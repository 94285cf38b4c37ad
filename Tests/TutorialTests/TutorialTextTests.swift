import Foundation
import Testing

/// The code samples of docs/guides/extending.md come from files that CI builds and tests.
@Suite struct TutorialTextTests {
  @Test func eachCodeSampleIsPartOfItsFile() throws {
    let page = try checkoutFile("docs/guides/extending.md")
    let parts = page.components(separatedBy: "```swift\n")
    #expect(parts.count > 1)
    for (before, after) in zip(parts, parts.dropFirst()) {
      // A sample follows its path, written as **`path`**.
      let caption = try #require(before.split(separator: "\n").last)
      let path = String(caption.dropFirst(3).dropLast(3))
      let sample = after.components(separatedBy: "```\n")[0]
      let isCurrent = try checkoutFile(path).contains(sample)
      #expect(isCurrent, "docs/guides/extending.md differs from \(path)")
    }
  }
}
