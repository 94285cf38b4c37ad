// swift-tools-version: 6.2
import PackageDescription

let stoatKit = Target.Dependency.product(name: "StoatKit", package: "stoat")

let package = Package(
  name: "PromptDelivery",
  dependencies: [
    .package(name: "stoat", path: "../..")
  ],
  targets: [
    .target(name: "PromptDeliveryKit", dependencies: [stoatKit]),
    .executableTarget(name: "prompt-stoat", dependencies: ["PromptDeliveryKit", stoatKit]),
    .testTarget(name: "PromptDeliveryKitTests", dependencies: ["PromptDeliveryKit", stoatKit]),
  ]
)
