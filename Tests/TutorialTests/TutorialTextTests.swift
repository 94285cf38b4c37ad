import Foundation
import Testing

/// docs/tutorial.md shows the files of Examples/PromptDelivery, which CI builds and tests.
@Suite struct TutorialTextTests {
  static let files = [
    "Package.swift", "Sources/prompt-stoat/main.swift",
    "Sources/PromptDeliveryKit/BurstWorkload.swift",
    "Sources/PromptDeliveryKit/PromptDelivery.swift",
  ]

  @Test(arguments: files)
  func aCodeBlockIsTheFileOfTheExample(path: String) throws {
    let file = try checkoutFile("Examples/PromptDelivery/\(path)")
    let isShown = try checkoutFile("docs/tutorial.md")
      .contains("**`\(path)`**\n\n```swift\n\(file)```\n")
    #expect(isShown, "docs/tutorial.md differs from \(path)")
  }

  @Test func noOtherFileIsShown() throws {
    let captions = try checkoutFile("docs/tutorial.md").split(separator: "\n")
      .filter { $0.hasPrefix("**`") }.map { String($0.dropFirst(3).dropLast(3)) }
    #expect(captions == Self.files)
  }
}
