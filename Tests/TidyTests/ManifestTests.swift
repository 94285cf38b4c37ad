import Testing

@Suite("Reading the manifest")
struct ManifestTests {
  let manifest = Manifest(
    """
    let deque = Target.Dependency.product(name: "DequeModule", package: "swift-collections")
    func module(_: Kind, _ path: String) -> Target { .target(name: path) }
    let targets: [Target] = [
      .target(name: "CB", path: "Sources/Base/C/CB"),
      module(.pure, "Sources/Base/B", ["CB"]),  // "no target"
      module(.procedure, "C", ["B", deque]),
      .executableTarget(
        name: "a",
        dependencies: ["B", "C"], path: "Sources/App/A", swiftSettings: strict),
      tests(.unit, "Tests/CTests", ["C"], exclude: ["Cases"]),
      example(.library, "Examples/E/Sources/E", ["B"]),
      example(.tests, "Examples/E/Tests/ETests", ["E"]),
      .plugin(name: "P"),
      .target(name: "WithoutFolder"),
    ]
    let package = Package(name: "a", targets: targets)
    """)

  @Test("Every form of a target is read")
  func targets() {
    #expect(manifest.unknown == ["plugin", "target"])
    let expected: [Manifest.Target] = [
      .init(name: "CB", kind: .c, path: "Sources/Base/C/CB"),
      .init(name: "B", kind: .pure, path: "Sources/Base/B", dependencies: ["CB"]),
      .init(name: "C", kind: .procedure, path: "C", dependencies: ["B"], products: ["deque"]),
      .init(name: "a", kind: .shell, path: "Sources/App/A", dependencies: ["B", "C"]),
      .init(name: "CTests", kind: .test, path: "Tests/CTests", dependencies: ["C"], tier: "unit"),
      .init(name: "E", kind: .shell, path: "Examples/E/Sources/E", dependencies: ["B"]),
      .init(name: "ETests", kind: .test, path: "Examples/E/Tests/ETests", dependencies: ["E"]),
    ]
    #expect(manifest.targets == expected)
    #expect(manifest.closure(of: "a").map(\.name).sorted() == ["B", "C", "CB", "a"])
  }

  @Test(
    "A file belongs to the target whose folder holds it, at any depth",
    arguments: [
      ("Sources/Base/B/X.swift", "B"), ("Sources/Base/B/Y/X.swift", "B"), ("C/X.swift", "C"),
      ("Sources/App/A/X.swift", "a"), ("Sources/Base/BB/X.swift", ""), ("Package.swift", ""),
    ])
  func lookup(path: String, name: String) {
    #expect(manifest.target(containing: path)?.name ?? "" == name)
  }
}
