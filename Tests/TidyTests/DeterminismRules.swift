extension SourceText {
  /// Whether the file must behave the same for the same seed, in any process: its module is `pure`
  /// in Package.swift.
  var isDeterministic: Bool {
    isSwift && target?.kind == .pure
      && path != "Sources/Base/Environment/MonotonicClock.swift"
      && path != "Sources/Core/SystemControl/RunClock.swift"
  }

  /// Whether the file is a procedure that runs in real and in virtual time: its module is one in
  /// Package.swift, or it supervises nodes. The executor and the real clock are what they run on.
  var isProcedure: Bool {
    let exceptions = [
      "Sources/Embedded/Simulator/VirtualExecutor.swift",
      "Sources/Cluster/Systems/Nodes/MonotonicClock+RunClock.swift",
    ]
    return isSwift
      && (target?.kind == .procedure || path.hasPrefix("Sources/Cluster/Systems/Nodes/"))
      && !exceptions.contains(path)
  }

  /// The modules that the file imports, each with its line.
  var imports: [(line: Int, module: String)] {
    let kinds: Set<String> = ["struct", "class", "enum", "protocol", "func", "var", "let"]
    return places(of: "import").map { index in
      let name = token(kinds.contains(token(index + 1)) ? index + 2 : index + 1)
      return (tokens[index].line, name)
    }
  }
}

extension Rule {
  /// What would bring the world into a machine that a seed alone must determine.
  static let determinism = Rule(
    "Deterministic modules use no clock, task, process, or randomness of their own",
    samples: [
      .bad("Sources/Core/Harness/B.swift", "func a() {\n  let now = Date()\n}", line: 2),
      .bad("Workloads/B.swift", "let a = Int.random(in: 0..<3)"),
      .bad("Checkers/B.swift", "let a = b.shuffled()"),
      .bad("Sources/Protocol/AMQP/B.swift", "func a() async {}"),
      .bad("Sources/Core/Harness/B.swift", "func a() { Task { b() } }"),
      .bad("Sources/Core/Operations/B.swift", "let a = ContinuousClock.now"),
      .bad("Sources/Base/Environment/B.swift", "let a = b.hashValue"),
      .good("Sources/Core/SystemControl/B.swift", "protocol P {\n  func boot() async throws\n}"),
      .good("Workloads/B.swift", "let a = Int.random(in: 0..<3, using: &generator)"),
      .good("Sources/Protocol/AMQP/B.swift", "// Date()\nlet a = \"Task {\"\nlet b = updateDate()"),
      .good("Sources/Analysis/Store/B.swift", "let a = Date()"),
      .good("Sources/Base/Environment/MonotonicClock.swift", "let a = ContinuousClock.now"),
    ]
  ) { file in
    guard file.isDeterministic else { return [] }
    var patterns = [
      "Date(", "UUID(", "SystemRandomNumberGenerator", "ContinuousClock", "SuspendingClock",
      "MonotonicClock", "Task", "Thread", "DispatchQueue", "ProcessInfo", "getenv(", "await",
      ".hashValue", "Hasher(", "ObjectIdentifier(", ".randomElement()", ".shuffled()",
      ".shuffle()", "print(", "readLine(",
    ]
    // These only declare what procedures call.
    let mayBeAsync = file.module == "SystemControl" || file.path.hasSuffix("/ClientPool.swift")
    if !mayBeAsync { patterns.append("async") }
    let found = patterns.flatMap { pattern in
      file.places(of: pattern).map { (file.tokens[$0].line, pattern) }
    }
    let draws = file.places(of: ".random(").filter { index in
      !file.tokens[index...file.closing(index + 2)].contains { $0.text == "using" }
    }
    return found + draws.map { (file.tokens[$0].line, ".random( without a generator") }
  }

  /// What would take a run out of virtual time, or let its order depend on the machine.
  static let procedures = Rule(
    "Procedures know the time they are given, and stay on the executor that runs them",
    samples: [
      .bad(
        "Sources/Core/Running/B.swift", "func a() async {\n  try? await Task.sleep(for: b)\n}",
        line: 2),
      .bad("Sources/Core/Running/B.swift", "func a() { Task { b() } }"),
      .bad("Sources/Core/Running/B.swift", "let a = Task.detached { b() }"),
      .bad("Sources/Cluster/Systems/Nodes/B.swift", "@MainActor func a() {}"),
      .bad("Sources/Core/Running/B.swift", "let a = ContinuousClock.now"),
      .bad("Sources/Core/Running/B.swift", "import NIOCore"),
      .bad("Sources/Core/Running/B.swift", "import Glibc"),
      .bad("Tests/Support/VirtualWorld/B.swift", "let a = MonotonicClock()"),
      .bad("Sources/Embedded/Simulator/B.swift", "final class B: TaskExecutor {}"),
      .bad("Sources/Core/Running/B.swift", "actor B { nonisolated var unownedExecutor: C { c } }"),
      .bad("Sources/Cluster/Systems/Nodes/B.swift", "let a = Date()"),
      .good(
        "Sources/Core/Running/B.swift", "func a() async throws { try await clock.sleep(for: b) }"),
      .good("Sources/Core/Running/B.swift", "let a = Task.isCancelled\nawait Task.yield()"),
      .good("Sources/Cluster/Systems/RabbitMQ/B.swift", "try await Task.sleep(for: a)"),
      .good("Sources/Embedded/Simulator/VirtualExecutor.swift", "final class A: TaskExecutor {}"),
    ]
  ) { file in
    guard file.isProcedure else { return [] }
    let patterns = [
      "Task {", "Task(", "Task.detached", "Task.immediate", "Task.sleep", "MainActor", "@MainActor",
      "ContinuousClock", "SuspendingClock", "MonotonicClock", "Date(", "TaskExecutor",
      "SerialExecutor", "unownedExecutor", "DispatchQueue", "Thread", ".randomElement()",
      ".shuffled()", "SystemRandomNumberGenerator", "getenv(",
    ]
    let found = patterns.flatMap { pattern in
      file.places(of: pattern).map { (file.tokens[$0].line, pattern) }
    }
    // The numbers of signals are Glibc's, whatever host they are sent on.
    let isAboutSignals = file.path.hasPrefix("Sources/Cluster/Systems/Nodes/")
    let foreign = file.imports.filter {
      $0.module == "Foundation" || $0.module.hasPrefix("NIO")
        || $0.module == "Glibc" && !isAboutSignals
    }
    return found + foreign.map { ($0.line, "import \($0.module)") }
  }

  /// What a deterministic module may see; Workloads and Checkers see only the extension points.
  static let imports = Rule(
    "Deterministic modules import only each other and containers, and no module imports Foundation",
    samples: [
      .bad("Sources/Core/Harness/B.swift", "import Harness\npublic import Foundation", line: 2),
      .bad("Checkers/B.swift", "@preconcurrency import Glibc"),
      .bad("Workloads/B.swift", "import struct NIOCore.ByteBuffer"),
      .bad("Workloads/B.swift", "import Store"),
      .bad("Sources/Core/Harness/B.swift", "import CYAML"),
      .good("Sources/Base/YAMLDocuments/B.swift", "import CYAML"),
      .good("Sources/Protocol/AMQP/B.swift", "package import Environment\nimport DequeModule"),
      .good("Sources/Analysis/Store/B.swift", "import Glibc"),
      .bad("Sources/Analysis/Store/B.swift", "import Foundation"),
      .good("Checkers/B.swift", "public import Operations\n// import Foundation"),
    ]
  ) { file in
    guard file.isDeterministic else {
      // Foundation links ICU, which slows every start.
      guard file.isSwift, file.path.hasPrefix("Sources/") else { return [] }
      return file.imports.filter { $0.module == "Foundation" }.map {
        ($0.line, "import Foundation")
      }
    }
    let pure = Manifest.own.targets.filter { $0.kind == .pure }.map(\.name)
    let allowed = Set(pure).union(["DequeModule", "HeapModule", "OrderedCollections"])
    // The results of these libraries depend only on their input.
    let libraries = [
      "Digests": "CCrypto", "Environment": "CChecksum", "Patterns": "CPCRE",
      "YAMLDocuments": "CYAML",
    ]
    let digests = libraries[file.module]
    return file.imports.compactMap { line, name in
      // The list is set once, before a command runs.
      if name == "Synchronization", file.path.hasSuffix("/Checking/Extensions.swift") { return nil }
      return allowed.contains(name) || name == digests ? nil : (line, "import \(name)")
    }
  }
}
