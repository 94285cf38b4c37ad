import Testing

@Suite("Architecture")
struct ArchitectureTests {
  let manifest = Manifest.own

  @Test("Every target of the manifest is understood, and every kind has one")
  func kinds() {
    #expect(manifest.unknown == [])
    #expect(Set(manifest.targets.map(\.kind)) == Set(Manifest.Kind.allCases))
  }

  @Test("What files import is what the manifest says, no more and no less")
  func importsAreTrue() {
    let names = Set(manifest.targets.map(\.name))
    for target in manifest.targets where target.kind != .c {
      let imported = Set(imports(of: target)).intersection(names)
      #expect(imported.sorted() == target.dependencies.sorted(), "\(target.name)")
    }
  }

  @Test("Every target has code in its folder")
  func folders() {
    for target in manifest.targets {
      let hasCode = Checkout.texts.contains {
        $0.path.hasPrefix(target.path + "/") && ($0.isSwift || $0.path.hasSuffix(".modulemap"))
      }
      #expect(hasCode, "\(target.name) has no Swift file and no module map in \(target.path)")
    }
  }

  @Test("Every Swift file belongs to a target, so that no rule and no test run skips it")
  func noForgottenFiles() {
    let strays = Checkout.texts.filter { $0.isSwift && $0.target == nil }.map(\.path)
    #expect(strays == ["Examples/PromptDelivery/Package.swift", "Package.swift"])
  }

  @Test("Plain swift test starts no suite of the tiers process and rabbitMQ")
  func suitesStateTheirTier() {
    let needs = ["process": ".needs(.processes", "rabbitMQ": ".needs(.rabbitMQ"]
    let files = Checkout.texts.filter { $0.isSwift && needs[$0.target?.tier ?? ""] != nil }
    #expect(files.count > 100)
    for file in files where file.text.contains("@Test") || file.text.contains("@Suite") {
      let trait = needs[file.target?.tier ?? "", default: ""]
      let attributes = file.lines.filter { $0.hasPrefix("@Suite") || $0.hasPrefix("@Test") }
      let extendsSuite = file.lines.contains { $0.hasPrefix("extension ") && $0.contains("Tests") }
      #expect(
        attributes.allSatisfy { $0.contains(trait) } && (extendsSuite || !attributes.isEmpty),
        "\(file.path): add @Suite(\(trait)))")
    }
  }

  /// That it runs where there is nothing else is tested in HostsTests.
  @Test("The program that is copied to hosts is linked statically and without Foundation")
  func nodeIsStatic() throws {
    let text = try #require(Checkout.text("Package.swift"))
    let start = try #require(text.firstRange(of: "name: \"stoat-node\",\n    dependencies:"))
    #expect(text[start.lowerBound...].prefix(500).contains("\"-static-executable\""))
    let targets = manifest.closure(of: "stoat-node")
    #expect(targets.contains { $0.name == "Relays" })
    for target in targets {
      #expect(imports(of: target).filter { $0.hasPrefix("Foundation") } == [], "\(target.name)")
    }
  }

  @Test("The extension points are all that workloads and checkers see")
  func extensionsAreNarrow() {
    let allowed: Set<String> = [
      "Environment", "CanonicalJSON", "Operations", "Features", "Harness", "Record",
    ]
    for name in ["Workloads", "Checkers"] {
      let target = manifest.targets.first { $0.name == name }
      #expect(target.map { Set($0.dependencies).isSubset(of: allowed) } == true, "\(name)")
      #expect(target?.path == name, "\(name) lies at the top of the package")
    }
  }

  @Test("docs/contributing/architecture.md says what each module is for")
  func modulesAreDocumented() throws {
    let page = try #require(Checkout.text("docs/contributing/architecture.md"))
    let table = try #require(page.split(separator: "\n## Modules\n").last)
    let modules = manifest.targets.filter {
      $0.kind != .c && !$0.path.hasPrefix("Tests/") && !$0.path.hasPrefix("Examples/")
    }
    #expect(modules.count > 50)
    #expect(modules.map(\.name).filter { !table.contains(" `\($0)`") } == [])
  }

  @Test("The examples see only StoatKit and their own library")
  func examplesUseThePublicAPI() {
    let examples = manifest.targets.filter { $0.path.hasPrefix("Examples/") }
    let allowed = Set(examples.map(\.name) + ["StoatKit", "Testing"])
    #expect(examples.count == 3)
    for target in examples {
      #expect(Set(imports(of: target)).subtracting(allowed).sorted() == [], "\(target.name)")
    }
    let files = Checkout.texts.filter { $0.isSwift && $0.path.hasPrefix("Examples/") }
    #expect(files.filter { $0.text.contains("@testable") }.map(\.path) == [])
  }

  private func imports(of target: Manifest.Target) -> [String] {
    Checkout.texts.filter { $0.isSwift && $0.path.hasPrefix(target.path + "/") }
      .flatMap(\.imports).map(\.module)
  }
}
