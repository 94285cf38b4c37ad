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
  _ path: String, _ dependencies: [Target.Dependency], exclude: [String] = []
) -> Target {
  .testTarget(
    name: name(of: path), dependencies: dependencies, path: path, exclude: exclude,
    swiftSettings: strict)
}

let targets: [Target] = [
  .target(name: "CChecksum", path: "Sources/Base/C/CChecksum"),
  module(.pure, "Sources/Base/Environment", ["CChecksum"]),
  module(.shell, "Sources/Base/Locks"),
  .target(name: "CLinux", path: "Sources/Base/C/CLinux"),
  .systemLibrary(
    name: "CLibSSH", path: "Sources/Base/C/CLibSSH", pkgConfig: "libssh",
    providers: [.apt(["libssh-dev"])]
  ),
  module(.shell, "Sources/Cluster/SSH", ["Environment", "Locks", "CLibSSH"]),
  module(.shell, "Sources/Cluster/Hosts", ["Environment", "Locks", "CLinux"]),
  module(.pure, "Sources/Base/CanonicalJSON"),
  .systemLibrary(
    name: "CCrypto", path: "Sources/Base/C/CCrypto", pkgConfig: "libcrypto",
    providers: [.apt(["libssl-dev"])]),
  module(.pure, "Sources/Base/Digests", ["CCrypto"]),
  module(.pure, "Sources/Core/Operations", ["Environment", "CanonicalJSON", "Digests"]),
  module(
    .pure, "Sources/Core/Harness", ["Environment", "CanonicalJSON", "Operations", deque, heap]),
  module(.pure, "Sources/Analysis/Linearizability", ["Environment", "Operations"]),
  module(.pure, "Workloads", ["Environment", "Operations", "Harness"]),
  module(.pure, "Checkers", ["Environment", "Operations", "Harness"]),
  module(.pure, "Sources/Base/YAMLDocuments", ["CanonicalJSON", yams]),
  module(
    .pure, "Sources/Core/Scenarios",
    ["Environment", "CanonicalJSON", "Operations", "Harness", "YAMLDocuments"]),
  module(.pure, "Sources/Cluster/Inventory", ["CanonicalJSON", "YAMLDocuments"]),
  module(.pure, "Sources/Protocol/AMQP", ["Environment", deque]),
  module(.pure, "Sources/Protocol/AMQPServer", ["Environment", "AMQP", deque]),
  module(.pure, "Sources/Embedded/Raft", ["Environment"]),
  module(.pure, "Sources/Embedded/Broker", ["Environment", "AMQP", "AMQPServer", "Raft", deque]),
  module(.pure, "Sources/Protocol/Sessions", ["Environment", "Operations", "Harness", "AMQP"]),
  .systemLibrary(
    name: "CRabbitMQ", path: "Sources/Base/C/CRabbitMQ", pkgConfig: "librabbitmq",
    providers: [.apt(["librabbitmq-dev"])]),
  module(
    .shell, "Sources/Cluster/Clients",
    [
      "Environment", "Locks", "Hosts", "Operations", "Harness", "AMQP", "Sessions", "CRabbitMQ",
      deque,
      nioCore, nioPosix,
    ]),
  module(.shell, "Sources/Cluster/Sockets", ["Environment", "Hosts", "CLinux"]),
  module(.shell, "Sources/Cluster/Relays", ["Environment", "Hosts", "CLinux", "Sockets"]),
  module(.shell, "Sources/Cluster/Agent", ["Environment", "Locks", "Hosts"]),
  module(
    .shell, "Sources/Cluster/RemoteHosts",
    ["Environment", "Locks", "Digests", "Hosts", "Inventory", "Agent", "SSH"]),
  module(
    .shell, "Sources/Embedded/BrokerServer",
    ["Environment", "Locks", "Hosts", "CanonicalJSON", "Broker", "Sockets"]),
  .systemLibrary(
    name: "CLibSSL", path: "Sources/Base/C/CLibSSL", pkgConfig: "libssl",
    providers: [.apt(["libssl-dev"])]
  ),
  module(.shell, "Sources/Cluster/TLS", ["Environment", "Locks", "Hosts", "Sockets", "CLibSSL"]),
  module(
    .shell, "Sources/Cluster/Systems",
    [
      "Environment", "Locks", "Hosts", "CanonicalJSON", "Operations", "Harness", "AMQP", "Broker",
      "Sockets", "Relays", "BrokerServer", "TLS",
    ]),
  module(
    .shell, "Sources/Analysis/Store", ["Environment", "Locks", "Hosts", "Digests", "Operations"]),
  module(
    .procedure, "Sources/Core/Running",
    ["Environment", "Locks", "Operations", "Harness", "Workloads"]),
  module(
    .procedure, "Sources/Embedded/Simulator",
    [
      "Environment", "Locks", "Digests", "Operations", "Harness", "Broker", "Sessions", "Running",
      deque, heap,
    ]),
  module(
    .pure, "Sources/Analysis/Judging",
    [
      "Environment", "CanonicalJSON", "Operations", "Harness", "Linearizability", "Checkers",
    ]),
  .systemLibrary(
    name: "CZlib", path: "Sources/Base/C/CZlib", pkgConfig: "zlib",
    providers: [.apt(["zlib1g-dev"])]),
  module(
    .shell, "Sources/Analysis/Report",
    [
      "Environment", "CanonicalJSON", "Operations", "Harness", "Linearizability", "Checkers",
      "Judging", "CZlib",
    ]),
  module(
    .shell, "Sources/App/Campaign",
    [
      "Environment", "Hosts", "CanonicalJSON", "Operations", "Harness", "Linearizability",
      "Workloads", "Checkers", "YAMLDocuments", "Scenarios", "Sessions", "Clients", "Relays",
      "Systems", "Store", "Running", "Simulator", "Judging", "Report", nioCore, nioPosix,
    ]),
  .target(name: "CNode", path: "Sources/Base/C/CNode"),
  .executableTarget(
    name: "stoat",
    dependencies: [
      "Environment", "Locks", "Hosts", "CanonicalJSON", "Operations", "Harness",
      "Linearizability",
      "Workloads", "Checkers", "YAMLDocuments", "Scenarios", "Inventory", "SSH", "RemoteHosts",
      "Clients", "Broker", "BrokerServer", "TLS", "Systems", "Store", "Running", "Simulator",
      "Judging",
      "Report",
      "Campaign", "CNode", argumentParser,
    ],
    path: "Sources/App/CommandLine", swiftSettings: strict),
  .executableTarget(
    name: "stoat-node",
    dependencies: [
      "Environment", "Broker", "Sockets", "Relays", "BrokerServer", "Agent", "CNode",
    ],
    path: "Sources/App/Node", swiftSettings: strict,
    // No test depends on it: the flag would link the tests like that. Every build builds it.
    linkerSettings: isSanitized ? [] : [.unsafeFlags(["-static-executable"])]),
  module(
    .shell, "Tests/Support/TestSupport",
    ["Environment", "Locks", "Hosts", "CanonicalJSON", "Harness", "AMQP", "Sockets"]),
  module(.pure, "Tests/Support/Mutations", ["Environment", "Operations", "Harness", "Checkers"]),
  module(
    .procedure, "Tests/Support/VirtualWorld",
    ["Environment", "Locks", "Operations", "Harness", "Running", "Simulator", deque]),
  module(
    .shell, "Tests/Support/Liar",
    ["Environment", "Locks", "Operations", "Harness", "AMQP", "Sessions", nioCore, nioPosix]),
  tests(
    "Tests/Embedded/SimulatorTests",
    [
      "Environment", "Locks", "Operations", "Harness", "Workloads", "AMQP", "Broker", "Running",
      "Simulator", "Campaign",
    ]),
  tests("Tests/Base/EnvironmentTests", ["Environment"]),
  tests("Tests/Base/CanonicalJSONTests", ["CanonicalJSON"]),
  tests("Tests/Base/DigestsTests", ["Digests"]),
  tests(
    "Tests/Core/OperationsTests",
    ["Environment", "CanonicalJSON", "Digests", "Operations", "TestSupport"],
    exclude: ["FirstFormat"]),
  tests("Tests/Core/HarnessTests", ["Environment", "CanonicalJSON", "Operations", "Harness"]),
  tests("Tests/Analysis/LinearizabilityTests", ["Environment", "Linearizability"]),
  tests(
    "Tests/Core/ScenariosTests",
    [
      "Environment", "CanonicalJSON", "Operations", "Harness", "Workloads", "YAMLDocuments",
      "Scenarios", "TestSupport",
    ]),
  tests(
    "Tests/Cluster/InventoryTests", ["CanonicalJSON", "YAMLDocuments", "Inventory", "TestSupport"]),
  tests("Tests/WorkloadsTests", ["Environment", "Operations", "Harness", "Workloads"]),
  tests("Tests/Protocol/AMQPTests", ["Environment", "AMQP", "CRabbitMQ"]),
  tests("Tests/Embedded/BrokerTests", ["Environment", "AMQP", "Broker"]),
  tests(
    "Tests/Embedded/BrokerServerTests",
    [
      "Environment", "Hosts", "CanonicalJSON", "AMQP", "Broker", "Sockets", "BrokerServer",
      "TestSupport",
    ]),
  tests("Tests/Embedded/RaftTests", ["Environment", "Raft"]),
  tests("Tests/Protocol/AMQPServerTests", ["Environment", "AMQP", "AMQPServer"]),
  tests(
    "Tests/Protocol/SessionsTests", ["Environment", "Operations", "Harness", "AMQP", "Sessions"]),
  tests(
    "Tests/Cluster/ClientsTests",
    [
      "Environment", "Locks", "Hosts", "Operations", "Harness", "AMQP", "Sessions", "CRabbitMQ",
      "Clients",
      "Systems", "TestSupport", nioCore, nioPosix,
    ]),
  tests(
    "Tests/Core/RunningTests",
    [
      "Environment", "Locks", "Operations", "Harness", "Workloads", "Scenarios", "Running",
      "Simulator",
      "Judging", "Campaign", "VirtualWorld",
    ]),
  tests(
    "Tests/App/CampaignTests",
    [
      "Environment", "Hosts", "CanonicalJSON", "Operations", "Harness", "Linearizability",
      "Workloads", "Checkers", "YAMLDocuments", "Scenarios", "Store", "Judging", "Report",
      "Campaign", "TestSupport",
    ]),
  tests(
    "Tests/Cluster/RelaysTests", ["Environment", "Locks", "Hosts", "CLinux", "Sockets", "Relays"]),
  tests("Tests/Cluster/HostsTests", ["Environment", "Hosts", "Sockets", "Relays", "Agent"]),
  tests("Tests/Cluster/SSHTests", ["Environment", "Locks", "Hosts", "SSH", "TestSupport"]),
  tests(
    "Tests/Cluster/RemoteHostsTests",
    [
      "Environment", "Hosts", "Inventory", "SSH", "Agent", "RemoteHosts", "TestSupport",
    ]),
  tests("Tests/Cluster/AgentTests", ["Environment", "Locks", "Hosts", "Agent", "TestSupport"]),
  tests(
    "Tests/Cluster/SystemsTests",
    [
      "Environment", "Locks", "Hosts", "Operations", "Harness", "AMQP", "Sockets", "Relays",
      "Systems", "TestSupport",
    ]),
  tests("Tests/Analysis/StoreTests", ["Environment", "Locks", "Hosts", "Operations", "Store"]),
  tests(
    "Tests/CheckersTests",
    [
      "Environment", "Operations", "Harness", "Linearizability", "Workloads", "Checkers",
      "Scenarios", "Running", "Judging", "Campaign", "Mutations", "VirtualWorld",
    ], exclude: ["Cases", "Truth"]),
  tests(
    "Tests/Analysis/ReportTests",
    [
      "Environment", "Locks", "CanonicalJSON", "Operations", "Harness", "Linearizability",
      "Checkers",
      "Judging", "CZlib", "Report", "TestSupport",
    ]),
  tests(
    "Tests/App/ClusterTests",
    [
      "Environment", "Locks", "Hosts", "CanonicalJSON", "Operations", "Harness", "Workloads",
      "Systems",
      "Store", "Running", "Campaign", "TestSupport", nioCore, nioPosix,
    ]),
  tests(
    "Tests/App/CommandLineTests",
    [
      "Environment", "Hosts", "CanonicalJSON", "Operations", "Harness", "Systems", "Store",
      "Campaign", "stoat", "TestSupport",
    ], exclude: ["PublicCases", "Runs", "Verdicts"]),
  tests(
    "Tests/App/LiarTests",
    [
      "Environment", "Hosts", "CanonicalJSON", "Operations", "Harness", "Workloads", "Scenarios",
      "Systems", "Store", "Judging", "Campaign", "TestSupport", "Liar",
    ]),
  tests("Tests/TidyTests", []),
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
