import Testing

extension Manifest {
  /// The folders of the product, lowest first. A module imports only from its own and lower ones.
  static let groups = [
    "Sources/Base", "Sources/Core", "Workloads", "Checkers", "Sources/Protocol",
    "Sources/Cluster", "Sources/Embedded", "Sources/Analysis", "Sources/App", "Examples", "Tests",
  ]

  /// The dependencies that point to a higher group, and the targets that are in none.
  var groupViolations: [String] {
    func rank(_ target: Target) -> Int? {
      // Runs and applications read the record too.
      let path = target.name == "Record" ? "Sources/Core" : target.path
      return Self.groups.firstIndex { (path + "/").hasPrefix($0 + "/") }
    }
    return targets.flatMap { target -> [String] in
      guard let own = rank(target) else { return ["\(target.name) is in no group"] }
      return targets.filter { target.dependencies.contains($0.name) && rank($0) ?? 0 > own }
        .map { "\(target.name) imports \($0.name)" }
    }
  }
}

@Suite("Groups")
struct GroupTests {
  @Test("No module imports from a higher group")
  func order() {
    #expect(Manifest.own.groupViolations == [])
  }

  @Test("An import from a higher group and a module outside the groups are found")
  func detects() {
    let manifest = Manifest(
      """
      let targets: [Target] = [
        module(.pure, "Sources/Core/A", ["B", "C"]), module(.pure, "Sources/Core/B"),
        module(.shell, "Sources/App/C", ["A"]), module(.pure, "Sources/D"),
      ]
      """)
    #expect(manifest.groupViolations == ["A imports C", "D is in no group"])
  }

  @Test("Tests mirror the folders of the modules that they test")
  func testsMirrorSources() {
    // These test several modules together, or the checkout itself.
    let others = [
      "Examples/PromptDelivery/Tests/PromptDeliveryKitTests",
      "Tests/App/ClusterTests", "Tests/App/CommandLineTests", "Tests/App/LiarTests",
      "Tests/App/OracleTests", "Tests/App/PipelineTests", "Tests/BehavioursTests",
      "Tests/RabbitMQTests", "Tests/TidyTests",
      "Tests/TutorialTests",
    ]
    let mirrors = Manifest.own.targets.map { "Tests/\($0.path.trimmingPrefix("Sources/"))Tests" }
    let tests = Manifest.own.targets.filter { $0.kind == .test }.map(\.path)
      .filter { !$0.hasPrefix("Tests/Models/") }
    #expect(Set(tests).subtracting(mirrors).sorted() == others)
  }

  @Test(
    "The dependencies that would make most edits rebuild most modules stay broken",
    arguments: [
      ("Checkers", "HistoryFormats"), ("Systems", "Broker"), ("Running", "Workloads"),
      ("CheckersTests", "Planning"), ("Evidence", "Execution"),
      ("Planning", "Simulator"),
    ])
  func independent(target: String, other: String) {
    let names = Manifest.own.closure(of: target).map(\.name)
    #expect(names.contains(target) && !names.contains(other))
    #expect(Manifest.own.targets.contains { $0.name == other })
  }

  @Test("The rules about determinism apply to files that exist, and C targets hold no Swift")
  func rulesFindTheirFiles() {
    let swift = Checkout.texts.filter(\.isSwift)
    #expect(swift.contains { $0.module == "Systems" && $0.isProcedure })
    #expect(swift.contains { $0.module == "Broker" && $0.isDeterministic })
    #expect(swift.filter { $0.target?.kind == .c }.map(\.path) == [])
  }
}
