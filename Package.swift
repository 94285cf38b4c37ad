// swift-tools-version: 6.2
import PackageDescription

/// Set by .ci/run. Elsewhere, a warning from a newer compiler or header must not stop the build.
let isCI = Context.environment["STOAT_CI"] != nil
let warnings: [SwiftSetting] = isCI ? [.treatAllWarnings(as: .error)] : []

let strict: [SwiftSetting] =
  warnings + [
    .enableUpcomingFeature("ExistentialAny"),
    .enableUpcomingFeature("MemberImportVisibility"),
    .enableUpcomingFeature("InternalImportsByDefault"),
    .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
  ]

/// A program that is linked statically cannot have a sanitizer; see scripts/soak/sanitizers.
let isSanitized = Context.environment["STOAT_SANITIZED"] != nil
/// Set by the Makefile: the program starts faster with the Swift runtime linked in.
let hasStaticRuntime = Context.environment["STOAT_STATIC_RUNTIME"] != nil

let argumentParser = Target.Dependency.product(
  name: "ArgumentParser", package: "swift-argument-parser")
let deque = Target.Dependency.product(name: "DequeModule", package: "swift-collections")
let heap = Target.Dependency.product(name: "HeapModule", package: "swift-collections")
let nioCore = Target.Dependency.product(name: "NIOCore", package: "swift-nio")
let nioHTTP1 = Target.Dependency.product(name: "NIOHTTP1", package: "swift-nio")
let nioPosix = Target.Dependency.product(name: "NIOPosix", package: "swift-nio")

/// What a module may do. TidyTests reads it from this file and enforces it.
enum Kind {
  /// Deterministic: no clock, task, I/O or ambient randomness.
  case pure
  /// Async code that uses only the clock and the executor it is given.
  case procedure
  /// May use the operating system.
  case shell
}

/// What the tests of a target need. scripts/test/targets reads it from this file.
enum Tier {
  /// Nothing: they run side by side in one process.
  case unit
  /// Child processes or real time, but no RabbitMQ node.
  case process
  /// RabbitMQ nodes.
  case rabbitMQ
}

/// A target is named after its folder.
func name(of path: String) -> String { String(path.split(separator: "/").last ?? "") }

func optimization(_ optimized: Bool) -> [SwiftSetting] {
  optimized ? [] : [.unsafeFlags(["-Onone"])]
}

/// Optimisation takes four fifths of a module's build time. A module that only waits, reads small
/// files or formats text is not `optimized`; keep loops over events or bytes out of it.
func module(
  _: Kind, _ path: String, _ dependencies: [Target.Dependency] = [], exclude: [String] = [],
  optimized: Bool = true
) -> Target {
  .target(
    name: name(of: path), dependencies: dependencies, path: path, exclude: exclude,
    swiftSettings: strict + optimization(optimized))
}

/// Test code compiles three times as fast without optimisation. A target is `optimized` only if its
/// own loops would take longer than that saves, and then for size, which compiles faster.
func tests(
  _: Tier, _ path: String, _ dependencies: [Target.Dependency] = [], exclude: [String] = [],
  optimized: Bool = false, evenInDebug: Bool = false
) -> Target {
  .testTarget(
    name: name(of: path), dependencies: dependencies, path: path, exclude: exclude,
    swiftSettings: strict + [
      .unsafeFlags(
        [optimized ? "-Osize" : "-Onone"], evenInDebug ? nil : .when(configuration: .release)),
      // Given to the frontend, it also overrides the -Onone of the quick build.
      .unsafeFlags(evenInDebug ? ["-Xfrontend", "-Osize"] : []),
    ])
}

/// ArgumentParser imports FoundationEssentials, whose archive needs the two libraries. Exported
/// symbols would keep unused code in the program, and are searched at each start.
let staticRuntime = [
  "-static-stdlib", "-l_FoundationCShims", "-l_FoundationCollections", "-Xlinker",
  "--no-export-dynamic",
]

enum ExamplePart { case library, program, tests }

/// A target of a package in Examples. Declared here too, it shares the build of this package, and
/// without `packageAccess` it sees only what a user's package sees.
func example(
  _ part: ExamplePart, _ path: String, _ dependencies: [Target.Dependency], optimized: Bool = true
) -> Target {
  let swiftSettings: [SwiftSetting] = warnings + optimization(optimized)
  switch part {
  case .library:
    return .target(
      name: name(of: path), dependencies: dependencies, path: path, packageAccess: false,
      swiftSettings: swiftSettings)
  case .program:
    return .executableTarget(
      name: name(of: path), dependencies: dependencies, path: path, packageAccess: false,
      swiftSettings: swiftSettings)
  case .tests:
    return .testTarget(
      name: name(of: path), dependencies: dependencies, path: path, packageAccess: false,
      swiftSettings: swiftSettings)
  }
}

/// The targets that STOAT_TARGETS names, with their dependencies; all if it is not set. This is how
/// `make build` and `make check` compile only what they need, in the same build folder.
func selection(of all: [Target]) -> [Target] {
  guard let wanted = Context.environment["STOAT_TARGETS"] else { return all }
  var pending = wanted.split(separator: " ").map(String.init)
  var names: Set<String> = []
  while let next = pending.popLast() {
    guard names.insert(next).inserted else { continue }
    let dependencies = all.first { $0.name == next }?.dependencies ?? []
    for case .byNameItem(let name, _) in dependencies { pending.append(name) }
  }
  return all.filter { names.contains($0.name) }
}

let targets: [Target] = [
  // Base
  .target(name: "CChecksum", path: "Sources/Base/C/CChecksum"),
  .target(name: "CLinux", path: "Sources/Base/C/CLinux"),
  .target(name: "CNode", path: "Sources/Base/C/CNode"),
  .target(name: "CScripts", path: "Sources/Base/C/CScripts"),
  .target(name: "CTraps", path: "Sources/Base/C/CTraps"),
  .systemLibrary(
    name: "CArchive", path: "Sources/Base/C/CArchive", pkgConfig: "libarchive",
    providers: [.apt(["libarchive-dev"])]),
  .systemLibrary(
    name: "CCrypto", path: "Sources/Base/C/CCrypto", pkgConfig: "libcrypto",
    providers: [.apt(["libssl-dev"])]),
  .systemLibrary(
    name: "CFuse", path: "Sources/Base/C/CFuse", pkgConfig: "fuse3",
    providers: [.apt(["libfuse3-dev"])]),
  .systemLibrary(
    name: "CLibSSH", path: "Sources/Base/C/CLibSSH", pkgConfig: "libssh",
    providers: [.apt(["libssh-dev"])]),
  .systemLibrary(
    name: "CLibSSL", path: "Sources/Base/C/CLibSSL", pkgConfig: "libssl",
    providers: [.apt(["libssl-dev"])]),
  .systemLibrary(
    name: "CPCRE", path: "Sources/Base/C/CPCRE", pkgConfig: "libpcre2-8",
    providers: [.apt(["libpcre2-dev"])]),
  .systemLibrary(
    name: "CRabbitMQ", path: "Sources/Base/C/CRabbitMQ", pkgConfig: "librabbitmq",
    providers: [.apt(["librabbitmq-dev"])]),
  .systemLibrary(
    name: "CSHA256", path: "Sources/Base/C/CSHA256", pkgConfig: "libcrypto",
    providers: [.apt(["libssl-dev"])]),
  .systemLibrary(
    name: "CSQLite", path: "Sources/Base/C/CSQLite", pkgConfig: "sqlite3",
    providers: [.apt(["libsqlite3-dev"])]),
  .systemLibrary(
    name: "CYAML", path: "Sources/Base/C/CYAML", pkgConfig: "yaml-0.1",
    providers: [.apt(["libyaml-dev"])]),
  .systemLibrary(
    name: "CZlib", path: "Sources/Base/C/CZlib", pkgConfig: "zlib",
    providers: [.apt(["zlib1g-dev"])]),
  module(.pure, "Sources/Base/Environment", ["CChecksum"]),
  module(.shell, "Sources/Base/Locks"),
  module(.pure, "Sources/Base/Digests", ["CCrypto"]),
  module(.pure, "Sources/Base/Encodings"),
  module(.pure, "Sources/Base/Patterns", ["CPCRE"]),
  module(.pure, "Sources/Base/CanonicalJSON", ["Environment"]),
  module(
    .pure, "Sources/Base/YAMLDocuments", ["CYAML", "Environment", "CanonicalJSON"],
    optimized: false),

  // Core
  module(.pure, "Sources/Core/Operations", ["Environment"]),
  module(.pure, "Sources/Core/Features", ["Environment", "Operations"], optimized: false),
  module(
    .pure, "Sources/Core/HistoryFormats",
    ["Environment", "Digests", "CanonicalJSON", "Operations"]),
  module(
    .pure, "Sources/Core/Harness",
    ["Environment", "CanonicalJSON", "Operations", "Features", heap]),
  module(.pure, "Sources/Core/ClientLogic", ["Environment", "Operations", "Harness", deque, heap]),
  module(
    .pure, "Sources/Core/SystemControl", ["Environment", "Operations", "Features", "Harness"]),
  module(.pure, "Sources/Core/Coverage", ["Environment", "Operations", "Harness"]),
  module(
    .pure, "Sources/Core/Configurations",
    [
      "Environment", "Encodings", "Patterns", "CanonicalJSON", "YAMLDocuments", "Operations",
      "Features", "Harness",
    ], optimized: false),
  module(
    .pure, "Sources/Core/Scenarios",
    ["Environment", "CanonicalJSON", "YAMLDocuments", "Operations", "Harness"], optimized: false),
  module(
    .pure, "Sources/Core/Applications",
    ["Environment", "CanonicalJSON", "Operations", "Harness", "Record"]),
  module(
    .procedure, "Sources/Core/Running",
    ["Environment", "Locks", "Operations", "Harness", "Record", "ClientLogic", "SystemControl"]),

  // The extension points
  module(.pure, "Workloads", ["Environment", "Operations", "Harness"]),
  module(.pure, "Checkers/Record", ["Environment", "Operations", "Harness"]),
  module(
    .pure, "Checkers", ["Environment", "Operations", "Features", "Harness", "Record"],
    exclude: ["Record"]),

  // Protocol
  module(.pure, "Sources/Protocol/AMQP", ["Environment", deque]),
  module(.pure, "Sources/Protocol/AMQPServer", ["Environment", "AMQP", deque]),
  module(
    .pure, "Sources/Protocol/Sessions",
    ["Environment", "Operations", "Features", "Harness", "ClientLogic", "SystemControl", "AMQP"]),

  // Cluster
  module(.shell, "Sources/Cluster/Hosts", ["CLinux", "Environment", "Locks"]),
  module(.shell, "Sources/Cluster/Sockets", ["CLinux", "Environment", "Hosts"]),
  module(.shell, "Sources/Cluster/Relays", ["CLinux", "Environment", "Hosts", "Sockets"]),
  module(.pure, "Sources/Cluster/LogScans", ["Operations", "Harness", "Coverage"]),
  module(.pure, "Sources/Cluster/DiskControl"),
  module(
    .shell, "Sources/Cluster/FaultyDisk",
    ["CFuse", "CLinux", "Environment", "Locks", "Hosts", "Sockets", "DiskControl"]),
  module(.shell, "Sources/Cluster/Copies", ["CSHA256", "Environment", "Hosts"]),
  module(.shell, "Sources/Cluster/Agent", ["Environment", "Locks", "Hosts"], optimized: false),
  module(
    .shell, "Sources/Cluster/SSH",
    ["CCrypto", "CLibSSH", "Environment", "Locks", "Digests", "Hosts"], optimized: false),
  module(
    .shell, "Sources/Cluster/RemoteHosts",
    [
      "Environment", "Locks", "Digests", "CanonicalJSON", "YAMLDocuments", "Hosts", "Copies",
      "Agent", "SSH",
    ], optimized: false),
  module(
    .shell, "Sources/Cluster/Systems",
    [
      "CLibSSL", "CScripts", "Environment", "Locks", "CanonicalJSON", "Operations", "Features",
      "Harness", "SystemControl", "Configurations", "AMQP", "Hosts", "Sockets", "Relays",
      "LogScans", "DiskControl",
    ], exclude: ["RabbitMQ/Assets"], optimized: false),
  module(
    .shell, "Sources/Cluster/Management",
    [
      "Environment", "Locks", "Encodings", "CanonicalJSON", "YAMLDocuments", "Operations",
      "Features", "Harness", "SystemControl", "Configurations", "Hosts", "Sockets", "SSH",
      "Systems", nioCore, nioHTTP1, nioPosix,
    ], optimized: false),
  module(
    .shell, "Sources/Cluster/RecordingProxy",
    [
      "Environment", "Locks", "CanonicalJSON", "Operations", "Features", "Harness", "ClientLogic",
      "SystemControl", "Configurations", "Applications", "AMQP", "Hosts", "Patterns", deque,
      nioCore, nioPosix,
    ]),
  module(
    .shell, "Sources/Cluster/Clients",
    [
      "CRabbitMQ", "Environment", "Locks", "Operations", "Harness", "ClientLogic", "SystemControl",
      "AMQP", "Sessions", "Hosts", deque, nioCore, nioPosix,
    ]),

  // Embedded
  module(.pure, "Sources/Embedded/Raft", ["Environment"]),
  module(.pure, "Sources/Embedded/Mirroring", ["Environment", deque]),
  module(
    .pure, "Sources/Embedded/Broker",
    ["Environment", "Patterns", "CanonicalJSON", "AMQP", "AMQPServer", "Raft", "Mirroring", deque]),
  module(
    .pure, "Sources/Embedded/BrokerAdapter",
    [
      "CanonicalJSON", "Operations", "Harness", "SystemControl", "Coverage", "Configurations",
      "Broker",
    ]),
  module(
    .procedure, "Sources/Embedded/BrokerControl",
    ["Environment", "Operations", "Harness", "SystemControl", "Broker"]),
  module(
    .shell, "Sources/Embedded/BrokerServer",
    ["Environment", "Locks", "CanonicalJSON", "Hosts", "Sockets", "Broker"]),
  module(
    .shell, "Sources/Embedded/EmbeddedCluster",
    [
      "Environment", "CanonicalJSON", "Operations", "Harness", "SystemControl", "Configurations",
      "Hosts", "Sockets", "LogScans", "Systems", "Broker", "BrokerAdapter", "BrokerControl",
      "BrokerServer",
    ], optimized: false),
  module(
    .procedure, "Sources/Embedded/Simulator",
    [
      "CTraps", "Environment", "Locks", "Digests", "Operations", "HistoryFormats", "Harness",
      "ClientLogic", "SystemControl", "Coverage", "Running", "Workloads", "AMQP", "Sessions",
      "Raft", "Mirroring", "Broker", "BrokerAdapter", "BrokerControl", deque, heap,
    ]),

  // Analysis
  module(
    .shell, "Sources/Analysis/Store",
    [
      "CArchive", "CZlib", "Environment", "Locks", "Digests", "CanonicalJSON", "Operations",
      "HistoryFormats", "Hosts",
    ]),
  module(
    .pure, "Sources/Analysis/Linearizability", ["Environment", "HistoryFormats"]),
  module(.pure, "Sources/Analysis/Statistics", ["Environment"]),
  module(.pure, "Sources/Analysis/Scans", ["Environment", "Operations", "Harness", "Checkers"]),
  module(
    .pure, "Sources/Analysis/Judging",
    [
      "Environment", "CanonicalJSON", "Operations", "Features", "HistoryFormats", "Harness",
      "SystemControl", "Configurations", "Applications", "Record", "Checkers",
      "Linearizability", "Statistics", "Scans",
    ], optimized: false),
  module(
    .shell, "Sources/Analysis/Report",
    [
      "CZlib", "Environment", "Encodings", "CanonicalJSON", "Operations", "Features", "Harness",
      "SystemControl", "Configurations", "Applications", "Checkers", "Linearizability", "Judging",
    ], optimized: false),

  // App
  module(
    .pure, "Sources/App/Capabilities",
    [
      "Environment", "YAMLDocuments", "Operations", "Features", "Harness", "Coverage",
      "Configurations", "Workloads",
    ], optimized: false),
  module(
    .shell, "Sources/App/Program",
    ["Environment", "CanonicalJSON", "Harness", "Hosts", "Systems", "Store"], optimized: false),
  module(
    .shell, "Sources/App/Installation",
    [
      "CScripts", "Environment", "Locks", "Features", "Hosts", "Copies", "Systems", "Store",
      "Program",
    ], optimized: false),
  module(
    .shell, "Sources/App/Planning",
    [
      "Environment", "CanonicalJSON", "YAMLDocuments", "Operations", "Features", "HistoryFormats",
      "Harness", "Configurations", "Scenarios", "Workloads", "Checkers", "Hosts", "Relays", "SSH",
      "RemoteHosts", "Systems", "Management", "Clients", "Store", "Judging", "Capabilities",
      "Program", "Patterns",
    ], optimized: false),
  module(
    .shell, "Sources/App/RunFiles",
    [
      "Environment", "Locks", "CanonicalJSON", "Operations", "HistoryFormats", "Harness",
      "Applications", "Checkers", "Hosts", "RemoteHosts", "Store", "Linearizability", "Judging",
      "Program", "Planning", "Workloads",
    ], optimized: false),
  module(
    .shell, "Sources/App/Diagnosis",
    [
      "Environment", "Operations", "Features", "HistoryFormats", "Harness",
      "Workloads", "Checkers", "Systems", "Store", "Judging", "Program", "Planning",
      "RunFiles",
    ], optimized: false),
  module(
    .shell, "Sources/App/Healing",
    [
      "Environment", "CanonicalJSON", "Harness", "Hosts", "Relays", "RemoteHosts", "Systems",
      "Store", "Judging", "Program", "Planning", "Management",
    ], optimized: false),
  module(
    .shell, "Sources/App/Execution",
    [
      "Environment", "Locks", "CanonicalJSON", "Operations", "Features", "HistoryFormats",
      "Harness", "ClientLogic", "SystemControl", "Coverage", "Scenarios", "Applications", "Running",
      "Workloads", "Checkers", "Sessions", "Hosts", "LogScans", "RemoteHosts", "Systems",
      "Management", "RecordingProxy", "Clients", "Broker", "BrokerServer", "EmbeddedCluster",
      "Simulator", "Store", "Judging", "Capabilities", "Program", "Installation", "Planning",
      "RunFiles", "Diagnosis", "Healing", "Evidence", "Copies", nioCore, nioPosix,
    ], optimized: false),
  module(
    .shell, "Sources/App/Evidence",
    [
      "Environment", "Locks", "CanonicalJSON", "Operations", "Features", "HistoryFormats",
      "Harness", "Scenarios", "Checkers", "Hosts", "Store", "Linearizability", "Judging", "Report",
      "Program", "Planning", "RunFiles", "Diagnosis",
    ], optimized: false),
  module(
    .shell, "Sources/App/Requests",
    [
      "Environment", "Locks", "YAMLDocuments", "Operations", "Features", "Harness", "SystemControl",
      "Scenarios", "Workloads", "Hosts", "SSH", "RemoteHosts", "Systems", "Management", "Clients",
      "Broker", "BrokerServer", "EmbeddedCluster", "Store", "Judging", "Report", "Capabilities",
      "Program", "Installation", "Planning", "Execution",
    ], optimized: false),
  module(
    .shell, "Sources/App/Migration/Procedures",
    [
      "CScripts", "Environment", "Digests", "CanonicalJSON", "Features", "Harness",
      "Configurations", "Program",
    ], exclude: ["Assets"], optimized: false),
  module(
    .shell, "Sources/App/Migration/Rehearsal",
    [
      "CScripts", "Environment", "Locks", "CanonicalJSON", "Operations", "Features", "Harness",
      "SystemControl", "Configurations", "Applications", "Running", "AMQP", "Hosts", "Sockets",
      "Systems", "RecordingProxy", "Store", "Report", "Program", "Installation", "Planning",
      "RunFiles", "Execution", "Evidence", "Requests", "Procedures", "Judging", nioCore, nioPosix,
    ], exclude: ["Assets"], optimized: false),
  module(
    .shell, "Sources/App/Series",
    [
      "Environment", "Locks", "CanonicalJSON", "Operations", "Features", "Harness",
      "Configurations", "Scenarios", "Hosts", "Systems", "Management", "Store", "Judging", "Report",
      "Capabilities", "Program", "Planning", "RunFiles", "Healing", "Execution", "Evidence",
      "Requests",
    ], optimized: false),
  module(
    .pure, "Sources/App/Generation",
    ["Environment", "Operations", "Features", "Harness", "Scenarios", "Workloads", "Capabilities"]),
  module(
    .shell, "Sources/App/Exploration",
    [
      "Environment", "Locks", "Digests", "CanonicalJSON", "Operations", "Features",
      "Harness",
      "Coverage", "Scenarios", "Workloads", "Hosts", "RemoteHosts", "Systems", "Clients",
      "Simulator", "Store", "Judging", "Report", "Capabilities", "Program", "Planning",
      "RunFiles", "Diagnosis", "Execution", "Evidence", "Requests", "Generation",
    ], optimized: false),
  module(
    .shell, "Sources/App/BugReports",
    [
      "CScripts", "Exploration", "Environment", "Locks", "CanonicalJSON", "Operations", "Features",
      "Harness", "SystemControl", "Configurations", "Scenarios", "Running", "Workloads", "AMQP",
      "Sessions", "Hosts", "Systems", "Store", "Judging", "Report", "Program", "Evidence",
      "Requests", "Execution", "Diagnosis",
    ], exclude: ["Assets"], optimized: false),
  module(
    .shell, "Sources/App/Nightly",
    [
      "CScripts", "CSQLite", "Environment", "Locks", "Digests", "CanonicalJSON", "YAMLDocuments",
      "Operations", "Features", "Harness", "SystemControl", "Scenarios", "Applications", "Hosts",
      "RemoteHosts", "Systems", "Store", "Judging", "Report", "Capabilities", "Program",
      "Installation",
      "Planning", "RunFiles", "Healing", "Execution", "Evidence", "Requests", "Series",
      "Workloads", "Diagnosis", "Exploration", "Rehearsal", nioCore, nioHTTP1, nioPosix,
    ], exclude: ["Assets"], optimized: false),
  module(
    .shell, "Sources/App/Benchmarks",
    [
      "Environment", "CanonicalJSON", "Operations", "Harness", "ClientLogic", "SystemControl",
      "Checkers", "Sessions", "Hosts", "Clients", "Store", "Judging", "RunFiles", "Nightly",
      nioCore, nioPosix,
    ]),
  module(
    .shell, "Sources/App/NodeCLI",
    [
      "CNode", "Environment", "Sockets", "Relays", "FaultyDisk", "Copies", "Agent", "Broker",
      "BrokerServer",
    ]),
  module(
    .shell, "Sources/App/StoatCLI",
    [
      "Environment", "Locks", "CanonicalJSON", "Operations", "Features", "HistoryFormats",
      "Harness", "ClientLogic", "SystemControl", "Configurations", "Scenarios", "Running",
      "Workloads", "Checkers", "Hosts", "RemoteHosts", "Systems", "Management", "Clients", "Broker",
      "BrokerServer", "Store", "Linearizability", "Judging", "Report", "Capabilities", "Program",
      "Installation", "Planning", "RunFiles", "Healing", "Execution", "Evidence", "Requests",
      "Series", "Generation", "Exploration", "Nightly", "Benchmarks", "NodeCLI", "Procedures",
      "Rehearsal", "BugReports", "Diagnosis", argumentParser,
    ], optimized: false),
  module(
    .shell, "Sources/App/StoatKit",
    ["Environment", "Operations", "Harness", "Workloads", "Checkers", "StoatCLI"]),
  .executableTarget(
    name: "stoat", dependencies: ["StoatKit"], path: "Sources/App/stoat", swiftSettings: strict,
    // No test depends on either program: these flags would link the tests like that.
    linkerSettings: hasStaticRuntime ? [.unsafeFlags(staticRuntime)] : []),
  .executableTarget(
    name: "stoat-node",
    dependencies: ["NodeCLI"], path: "Sources/App/Node", swiftSettings: strict,
    linkerSettings: isSanitized ? [] : [.unsafeFlags(["-static-executable"])]),

  // Examples
  example(.library, "Examples/PromptDelivery/Sources/PromptDeliveryKit", ["StoatKit"]),
  example(
    .program, "Examples/PromptDelivery/Sources/prompt-stoat", ["PromptDeliveryKit", "StoatKit"]),
  example(
    .tests, "Examples/PromptDelivery/Tests/PromptDeliveryKitTests",
    ["PromptDeliveryKit", "StoatKit"], optimized: false),
  example(.library, "Tests/Fixtures/135d704f/KitClient", ["StoatKit"], optimized: false),
  example(.library, "Tests/Fixtures/8cb222e7/KitAdditions", ["StoatKit"], optimized: false),
  example(.library, "Tests/Fixtures/14fbb79a/KitGuarantees", ["StoatKit"], optimized: false),
  example(
    .tests, "Tests/App/StoatKitTests", ["KitClient", "KitAdditions", "KitGuarantees", "StoatKit"],
    optimized: false),

  // Test support
  module(.shell, "Tests/Support/TestNeeds", optimized: false),
  module(
    .shell, "Tests/Support/TestSupport",
    [
      "Environment", "Locks", "CanonicalJSON", "Harness", "SystemControl", "AMQP", "Hosts",
      "Sockets", "Agent",
    ], optimized: false),
  module(
    .pure, "Tests/Support/Stories",
    ["Environment", "Operations", "Harness", "Checkers", "Judging"]),
  module(
    .shell, "Tests/Support/TestClusters",
    ["Harness", "SystemControl", "Hosts", "Systems", "TestSupport"], optimized: false),
  module(.pure, "Tests/Support/MemoryHistories", ["Operations", "HistoryFormats"]),
  module(.pure, "Tests/Support/Mutations", ["Environment", "Operations", "Harness", "Checkers"]),
  module(
    .procedure, "Tests/Support/VirtualWorld",
    [
      "Environment", "Locks", "Operations", "Harness", "ClientLogic", "SystemControl", "Running",
      "Workloads", "Simulator", deque,
    ]),
  module(
    .shell, "Tests/Support/Liar",
    [
      "Environment", "Locks", "Operations", "Harness", "SystemControl", "AMQP", "Sessions", nioCore,
      nioPosix,
    ], optimized: false),

  // Generators and reference models, which need optimisation although their tests do not. They are
  // test targets so that they can use `@testable import`.
  tests(
    .unit, "Tests/Models/CheckerModels",
    ["Environment", "Operations", "HistoryFormats", "Harness", "Checkers", "Scans", "Stories"],
    optimized: true),
  tests(.unit, "Tests/Models/RaftModels", ["Environment", "Raft"], optimized: true),

  // Tests
  tests(.unit, "Tests/Base/EnvironmentTests", ["Environment"]),
  tests(.unit, "Tests/Base/DigestsTests", ["Digests"]),
  tests(.unit, "Tests/Base/CanonicalJSONTests", ["CanonicalJSON", "TestNeeds"]),
  tests(.unit, "Tests/Core/FeaturesTests", ["Operations", "Features"]),
  tests(
    .unit, "Tests/Core/HistoryFormatsTests",
    [
      "Environment", "Digests", "CanonicalJSON", "Operations", "HistoryFormats", "TestSupport",
      "MemoryHistories", "TestNeeds",
    ],
    exclude: ["FirstFormat"]),
  tests(
    .unit, "Tests/Core/HarnessTests",
    [
      "Environment", "CanonicalJSON", "Operations", "Harness", "ClientLogic", "Coverage",
      "TestNeeds",
    ]),
  tests(
    .unit, "Tests/Core/ConfigurationsTests",
    [
      "Environment", "CanonicalJSON", "YAMLDocuments", "Operations", "Features", "Harness",
      "Configurations", "TestNeeds",
    ]),
  tests(
    .unit, "Tests/Core/ScenariosTests",
    [
      "Environment", "CanonicalJSON", "YAMLDocuments", "Operations", "Harness", "Scenarios",
      "Workloads", "TestSupport", "TestNeeds",
    ]),
  tests(
    .unit, "Tests/Core/RunningTests",
    [
      "Environment", "Locks", "Operations", "HistoryFormats", "Harness", "ClientLogic",
      "SystemControl", "Scenarios", "Running", "Workloads", "Simulator", "Judging", "Planning",
      "VirtualWorld", "TestNeeds",
    ]),
  tests(.unit, "Tests/WorkloadsTests", ["Environment", "Operations", "Harness", "Workloads"]),
  tests(
    .unit, "Tests/BehavioursTests",
    [
      "Environment", "Operations", "Harness", "Scenarios", "Workloads", "Judging", "Planning",
      "Checkers", "Execution", "Hosts", "Stories", "TestNeeds",
    ]),
  tests(
    .unit, "Tests/CheckersTests",
    [
      "Environment", "Operations", "HistoryFormats", "Harness", "SystemControl", "Running",
      "Record", "Checkers", "Linearizability", "Scans", "Judging", "Stories", "MemoryHistories",
      "Mutations",
      "CheckerModels", "TestNeeds",
    ], exclude: ["Cases", "Truth"]),
  tests(.unit, "Tests/Protocol/AMQPTests", ["CRabbitMQ", "Environment", "AMQP", "TestNeeds"]),
  tests(
    .unit, "Tests/Protocol/AMQPServerTests", ["Environment", "AMQP", "AMQPServer", "TestNeeds"]),
  tests(
    .unit, "Tests/Protocol/SessionsTests",
    ["Environment", "Operations", "Harness", "ClientLogic", "SystemControl", "AMQP", "Sessions"]),
  tests(
    .process, "Tests/Cluster/HostsTests",
    ["Environment", "Hosts", "Sockets", "Relays", "Agent", "TestSupport", "TestNeeds"]),
  tests(
    .process, "Tests/Cluster/RelaysTests",
    ["CLinux", "Environment", "Locks", "Hosts", "Sockets", "Relays", "TestNeeds"]),
  tests(
    .unit, "Tests/Cluster/RecordingProxyTests",
    [
      "Environment", "Locks", "Operations", "Harness", "Applications", "AMQP", "RecordingProxy",
      "Judging", "Planning", "TestNeeds",
    ]),
  tests(
    .process, "Tests/Cluster/FaultyDiskTests",
    ["CLinux", "Environment", "Hosts", "DiskControl", "TestSupport", "TestNeeds"]),
  tests(
    .process, "Tests/Cluster/CopiesTests",
    ["Environment", "Hosts", "Copies", "Systems", "Installation", "TestSupport", "TestNeeds"]),
  tests(
    .process, "Tests/Cluster/AgentTests",
    ["Environment", "Locks", "Hosts", "Agent", "TestSupport", "TestNeeds"]),
  tests(
    .process, "Tests/Cluster/SSHTests",
    ["Environment", "Locks", "Hosts", "SSH", "TestSupport", "TestNeeds"]),
  tests(
    .process, "Tests/Cluster/RemoteHostsTests",
    [
      "Environment", "CanonicalJSON", "YAMLDocuments", "Hosts", "Agent", "SSH", "RemoteHosts",
      "TestSupport", "TestNeeds",
    ]),
  tests(
    .process, "Tests/Cluster/SystemsTests",
    [
      "Environment", "Locks", "Operations", "Harness", "SystemControl", "Coverage",
      "Configurations", "Hosts", "Sockets", "Relays", "LogScans", "Systems", "TestSupport",
      "TestNeeds",
    ]),
  tests(
    .rabbitMQ, "Tests/Cluster/ClientsTests",
    [
      "CRabbitMQ", "Environment", "Locks", "Operations", "Harness", "ClientLogic", "SystemControl",
      "AMQP", "Sessions", "Systems", "Clients", "TestClusters", "TestNeeds", nioCore, nioPosix,
    ]),
  tests(.unit, "Tests/Embedded/RaftTests", ["Environment", "Raft", "RaftModels", "TestNeeds"]),
  tests(.unit, "Tests/Embedded/MirroringTests", ["Environment", "Mirroring", "TestNeeds"]),
  tests(
    .unit, "Tests/Embedded/BrokerTests",
    ["Environment", "AMQP", "AMQPServer", "Broker", "TestNeeds"]),
  tests(
    .process, "Tests/Embedded/BrokerServerTests",
    [
      "Environment", "CanonicalJSON", "AMQP", "Hosts", "Sockets", "Broker", "BrokerServer",
      "TestSupport", "TestNeeds",
    ]),
  tests(
    .process, "Tests/Embedded/EmbeddedClusterTests",
    [
      "Environment", "Operations", "Harness", "SystemControl", "AMQP", "Hosts", "Sockets",
      "Systems", "Broker", "BrokerAdapter", "BrokerControl", "EmbeddedCluster", "TestSupport",
      "TestNeeds",
    ]),
  tests(
    .unit, "Tests/Embedded/SimulatorTests",
    [
      "CTraps", "Environment", "Locks", "Operations", "Harness", "SystemControl", "Coverage",
      "Scenarios", "Running", "Workloads", "AMQP", "Raft", "Broker", "BrokerAdapter", "Simulator",
      "Judging", "Report", "Program", "Planning", "RunFiles", "Execution", "Evidence",
      "TestSupport", "TestNeeds",
    ]),
  tests(
    .unit, "Tests/Analysis/StoreTests",
    ["Environment", "Locks", "Operations", "HistoryFormats", "Hosts", "Store", "TestNeeds"]),
  tests(
    .unit, "Tests/Analysis/LinearizabilityTests",
    ["Environment", "Locks", "HistoryFormats", "Linearizability", "TestNeeds"], optimized: true),
  tests(
    .unit, "Tests/Analysis/ReportTests",
    [
      "CZlib", "Environment", "Locks", "CanonicalJSON", "Operations", "HistoryFormats", "Harness",
      "SystemControl", "Applications", "Checkers", "Linearizability", "Scans", "Judging", "Report",
      "TestSupport", "Stories", "TestNeeds",
    ]),
  tests(
    .unit, "Tests/App/PipelineTests",
    [
      "CZlib", "Environment", "Digests", "CanonicalJSON", "YAMLDocuments", "Operations",
      "HistoryFormats", "Harness", "SystemControl", "Scenarios", "Workloads", "Checkers", "Hosts",
      "RemoteHosts", "Systems", "Clients", "Store", "Linearizability", "Judging", "Report",
      "Capabilities", "Program", "Installation", "Planning", "RunFiles", "Execution", "Evidence",
      "Series", "TestSupport", "MemoryHistories", "TestNeeds",
    ]),
  tests(
    .unit, "Tests/App/ExplorationTests",
    [
      "Environment", "CanonicalJSON", "Operations", "Features", "Harness", "Coverage", "Scenarios",
      "Workloads", "Hosts", "Judging", "Report", "Capabilities", "Program", "Planning", "Evidence",
      "Generation", "Execution", "Diagnosis", "Exploration", "TestSupport", "TestNeeds",
    ]),
  tests(
    .unit, "Tests/App/BugReportsTests",
    [
      "Environment", "Operations", "Harness", "SystemControl", "Scenarios", "Sessions", "Planning",
      "BugReports", "TestNeeds",
    ]),
  tests(
    .unit, "Tests/App/Migration/RehearsalTests",
    [
      "Environment", "CanonicalJSON", "Features", "Harness", "Configurations",
      "RecordingProxy", "Report", "Program", "Requests", "Procedures", "Rehearsal", "TestSupport",
      "RunFiles", "Evidence", "Applications", "Store", "AMQP", "TestNeeds",
    ]),
  tests(
    .unit, "Tests/App/OracleTests",
    [
      "Environment", "Operations", "Harness", "Checkers", "ClientLogic", "Scenarios", "Running",
      "Workloads",
      "AMQP", "AMQPServer", "Hosts", "Raft", "Mirroring", "Broker", "Simulator", "Scans", "Judging",
      "Capabilities", "Planning", "Execution", "Generation", "Store", "RunFiles", "TestSupport",
      "CheckerModels", "TestNeeds",
    ], optimized: true),
  tests(
    .unit, "Tests/App/NightlyTests",
    [
      "Environment", "Locks", "CanonicalJSON", "Operations", "Harness", "SystemControl", "Checkers",
      "Scenarios", "Hosts", "Systems", "Store", "Judging", "Report", "Program", "Planning",
      "Execution", "Evidence", "Diagnosis", "Exploration", "Nightly", "TestSupport", "TestNeeds",
      nioHTTP1,
    ]),
  tests(
    .process, "Tests/App/ClusterTests",
    [
      "Environment", "Locks", "CanonicalJSON", "YAMLDocuments", "Operations", "Harness",
      "SystemControl", "Scenarios", "AMQP", "Hosts", "Sockets", "SSH", "Systems", "Management",
      "EmbeddedCluster", "Store", "Judging", "Program", "Planning", "Healing", "Execution",
      "Evidence", "Series", "TestSupport", "TestNeeds",
    ]),
  tests(
    .rabbitMQ, "Tests/App/LiarTests",
    [
      "Environment", "CanonicalJSON", "Operations", "Harness", "SystemControl", "Scenarios",
      "Workloads", "Hosts", "Systems", "EmbeddedCluster", "Store", "Judging", "Planning",
      "Execution", "TestSupport", "TestClusters", "Liar", "TestNeeds",
    ]),
  tests(
    .process, "Tests/App/CommandLineTests",
    [
      "Environment", "Locks", "CanonicalJSON", "Operations", "Harness", "Configurations",
      "Scenarios", "AMQPServer", "Hosts", "Systems", "Raft", "Broker", "Simulator", "Store",
      "Judging", "Program", "Planning", "RunFiles", "Healing", "Execution", "Evidence", "Nightly",
      "TestSupport", "TestNeeds",
    ], exclude: ["PublicCases", "Runs", "Verdicts"]),
  tests(
    .process, "Tests/App/StoatCLITests",
    [
      "CanonicalJSON", "YAMLDocuments", "Operations", "Harness", "Hosts", "Program", "Planning",
      "Execution", "Requests", "Nightly", "StoatCLI", "TestSupport", "TestNeeds", argumentParser,
    ]),
  tests(
    .rabbitMQ, "Tests/RabbitMQTests",
    [
      "Environment", "Locks", "CanonicalJSON", "Operations", "HistoryFormats", "Harness",
      "SystemControl", "Running", "Workloads", "Hosts", "Sockets", "Systems", "Store", "Judging",
      "Program", "Planning", "Execution", "TestSupport", "TestClusters", "TestNeeds", nioCore,
      nioPosix,
    ]),
  tests(
    .unit, "Tests/TutorialTests",
    [
      "Environment", "Operations", "Harness", "Scenarios", "Workloads", "Checkers", "Judging",
      "Planning", "Stories", "VirtualWorld",
    ]),
  // Without optimisation, scanning the checkout takes minutes.
  tests(.unit, "Tests/TidyTests", optimized: true, evenInDebug: true),
]

for target in targets where isCI && target.type == .regular && target.swiftSettings == nil {
  target.cSettings = [.treatAllWarnings(as: .error)]
}

let selected = selection(of: targets)

let products: [Product] = [
  .executable(name: "stoat", targets: ["stoat"]),
  .executable(name: "stoat-node", targets: ["stoat-node"]),
  .library(name: "StoatKit", targets: ["StoatKit"]),
]

let package = Package(
  name: "stoat",
  products: products.filter { product in selected.contains { $0.name == product.name } },
  dependencies: [
    .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
    .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
    .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
  ],
  targets: selected,
  swiftLanguageModes: [.v6]
)
