// swift-tools-version: 6.2
import PackageDescription

let strict: [SwiftSetting] = [
  .treatAllWarnings(as: .error),
  .enableUpcomingFeature("ExistentialAny"),
  .enableUpcomingFeature("MemberImportVisibility"),
  .enableUpcomingFeature("InternalImportsByDefault"),
  .enableUpcomingFeature("NonisolatedNonsendingByDefault"),
]

/// A program that is linked statically cannot have a sanitizer; see scripts/soak-sanitizers.
let isSanitized = Context.environment["STOAT_SANITIZED"] != nil

let argumentParser = Target.Dependency.product(
  name: "ArgumentParser", package: "swift-argument-parser")
let deque = Target.Dependency.product(name: "DequeModule", package: "swift-collections")
let heap = Target.Dependency.product(name: "HeapModule", package: "swift-collections")
let nioCore = Target.Dependency.product(name: "NIOCore", package: "swift-nio")
let nioPosix = Target.Dependency.product(name: "NIOPosix", package: "swift-nio")
let yams = Target.Dependency.product(name: "Yams", package: "Yams")

/// What a module may do. TidyTests reads it from this file and enforces it.
enum Kind {
  /// Deterministic: no clock, task, I/O or ambient randomness.
  case pure
  /// Async code that uses only the clock and the executor it is given.
  case procedure
  /// May use the operating system.
  case shell
}

/// A target is named after its folder.
func name(of path: String) -> String { String(path.split(separator: "/").last ?? "") }

func module(_: Kind, _ path: String, _ dependencies: [Target.Dependency] = []) -> Target {
  .target(name: name(of: path), dependencies: dependencies, path: path, swiftSettings: strict)
}

func tests(
  _ path: String, _ dependencies: [Target.Dependency] = [], exclude: [String] = []
) -> Target {
  .testTarget(
    name: name(of: path), dependencies: dependencies, path: path, exclude: exclude,
    swiftSettings: strict)
}

let targets: [Target] = [
  // Base
  .target(name: "CChecksum", path: "Sources/Base/C/CChecksum"),
  .target(name: "CLinux", path: "Sources/Base/C/CLinux"),
  .target(name: "CNode", path: "Sources/Base/C/CNode"),
  .systemLibrary(name: "CCrypto", path: "Sources/Base/C/CCrypto", pkgConfig: "libcrypto", providers: [.apt(["libssl-dev"])]),
  .systemLibrary(name: "CLibSSH", path: "Sources/Base/C/CLibSSH", pkgConfig: "libssh", providers: [.apt(["libssh-dev"])]),
  .systemLibrary(name: "CLibSSL", path: "Sources/Base/C/CLibSSL", pkgConfig: "libssl", providers: [.apt(["libssl-dev"])]),
  .systemLibrary(name: "CRabbitMQ", path: "Sources/Base/C/CRabbitMQ", pkgConfig: "librabbitmq", providers: [.apt(["librabbitmq-dev"])]),
  .systemLibrary(name: "CZlib", path: "Sources/Base/C/CZlib", pkgConfig: "zlib", providers: [.apt(["zlib1g-dev"])]),
  module(.pure, "Sources/Base/Environment"),
  module(.shell, "Sources/Base/Locks"),
  module(.pure, "Sources/Base/Digests"),
  module(.pure, "Sources/Base/CanonicalJSON"),
  module(.pure, "Sources/Base/YAMLDocuments"),

  // Core
  module(.pure, "Sources/Core/Operations"),
  module(.pure, "Sources/Core/HistoryFormats"),
  module(.pure, "Sources/Core/Harness"),
  module(.pure, "Sources/Core/Scenarios"),
  module(.procedure, "Sources/Core/Running"),

  // The extension points
  module(.pure, "Workloads"),
  module(.pure, "Checkers"),

  // Protocol
  module(.pure, "Sources/Protocol/AMQP"),
  module(.pure, "Sources/Protocol/AMQPServer"),
  module(.pure, "Sources/Protocol/Sessions"),

  // Cluster
  module(.shell, "Sources/Cluster/Hosts"),
  module(.shell, "Sources/Cluster/Sockets"),
  module(.shell, "Sources/Cluster/Relays"),
  module(.shell, "Sources/Cluster/Agent"),
  module(.shell, "Sources/Cluster/SSH"),
  module(.shell, "Sources/Cluster/RemoteHosts"),
  module(.shell, "Sources/Cluster/Systems"),
  module(.shell, "Sources/Cluster/Clients"),

  // Embedded
  module(.pure, "Sources/Embedded/Raft"),
  module(.pure, "Sources/Embedded/Broker"),
  module(.shell, "Sources/Embedded/BrokerServer"),
  module(.shell, "Sources/Embedded/EmbeddedCluster"),
  module(.procedure, "Sources/Embedded/Simulator"),

  // Analysis
  module(.shell, "Sources/Analysis/Store"),
  module(.pure, "Sources/Analysis/Linearizability"),
  module(.pure, "Sources/Analysis/Judging"),
  module(.shell, "Sources/Analysis/Report"),

  // App
  module(.shell, "Sources/App/Campaign"),
  module(.shell, "Sources/App/StoatCLI"),
  .executableTarget(name: "stoat", dependencies: [], path: "Sources/App/stoat", swiftSettings: strict),
  .executableTarget(
    name: "stoat-node",
    dependencies: [],
    path: "Sources/App/Node", swiftSettings: strict,
    // No test depends on it: the flag would link the tests like that.
    linkerSettings: isSanitized ? [] : [.unsafeFlags(["-static-executable"])]),

  // Test support
  module(.shell, "Tests/Support/TestSupport"),
  module(.pure, "Tests/Support/Stories"),
  module(.pure, "Tests/Support/Mutations"),
  module(.procedure, "Tests/Support/VirtualWorld"),
  module(.shell, "Tests/Support/Liar"),

  // Tests
  tests("Tests/Base/EnvironmentTests"),
  tests("Tests/Base/DigestsTests"),
  tests("Tests/Base/CanonicalJSONTests"),
  tests("Tests/Core/HistoryFormatsTests", exclude: ["FirstFormat"]),
  tests("Tests/Core/HarnessTests"),
  tests("Tests/Core/ScenariosTests"),
  tests("Tests/Core/RunningTests"),
  tests("Tests/WorkloadsTests"),
  tests("Tests/CheckersTests", exclude: ["Cases", "Truth"]),
  tests("Tests/Protocol/AMQPTests"),
  tests("Tests/Protocol/AMQPServerTests"),
  tests("Tests/Protocol/SessionsTests"),
  tests("Tests/Cluster/HostsTests"),
  tests("Tests/Cluster/RelaysTests"),
  tests("Tests/Cluster/AgentTests"),
  tests("Tests/Cluster/SSHTests"),
  tests("Tests/Cluster/RemoteHostsTests"),
  tests("Tests/Cluster/SystemsTests"),
  tests("Tests/Cluster/ClientsTests"),
  tests("Tests/Embedded/RaftTests"),
  tests("Tests/Embedded/BrokerTests"),
  tests("Tests/Embedded/BrokerServerTests"),
  tests("Tests/Embedded/EmbeddedClusterTests"),
  tests("Tests/Embedded/SimulatorTests"),
  tests("Tests/Analysis/StoreTests"),
  tests("Tests/Analysis/LinearizabilityTests"),
  tests("Tests/Analysis/ReportTests"),
  tests("Tests/App/CampaignTests"),
  tests("Tests/App/ClusterTests"),
  tests("Tests/App/LiarTests"),
  tests("Tests/App/CommandLineTests", ["stoat"], exclude: ["PublicCases", "Runs", "Verdicts"]),
  tests("Tests/TutorialTests"),
  tests("Tests/TidyTests"),
]

let package = Package(
  name: "stoat",
  products: [
    .executable(name: "stoat", targets: ["stoat"]),
    .executable(name: "stoat-node", targets: ["stoat-node"]),
  ],
  dependencies: [
    .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
    .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
    .package(url: "https://github.com/apple/swift-nio", from: "2.101.2"),
    .package(url: "https://github.com/jpsim/Yams", from: "6.2.2"),
  ],
  targets: targets,
  swiftLanguageModes: [.v6]
)
