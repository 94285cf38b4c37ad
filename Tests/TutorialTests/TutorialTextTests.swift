import Foundation
import Testing

/// docs/guides/extending.md shows the program of Examples/PromptDelivery, which CI builds and
/// tests.
@Suite struct TutorialTextTests {
  static let files = ["Sources/prompt-stoat/main.swift"]

  @Test(arguments: files)
  func aCodeBlockIsTheFileOfTheExample(path: String) throws {
    let file = try checkoutFile("Examples/PromptDelivery/\(path)")
    let isShown = try checkoutFile("docs/guides/extending.md")
      .contains("**`\(path)`**\n\n```swift\n\(file)```\n")
    #expect(isShown, "docs/guides/extending.md differs from \(path)")
  }

  @Test func noOtherFileIsShown() throws {
    let captions = try checkoutFile("docs/guides/extending.md").split(separator: "\n")
      .filter { $0.hasPrefix("**`") }.map { String($0.dropFirst(3).dropLast(3)) }
    #expect(captions == Self.files)
  }
}
