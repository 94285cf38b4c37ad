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
  .target(name: "CChecksum", path: "Sources/CChecksum"),
  module(.pure, "Sources/Environment", ["CChecksum"]),
  module(.shell, "Sources/Locks"),
  .target(name: "CLinux", path: "Sources/CLinux"),
  .systemLibrary(
    name: "CLibSSH", path: "Sources/CLibSSH", pkgConfig: "libssh", providers: [.apt(["libssh-dev"])]
  ),
  module(.shell, "Sources/SSH", ["Environment", "Locks", "CLibSSH"]),
  module(.shell, "Sources/Hosts", ["Environment", "Locks", "CLinux"]),
  module(.pure, "Sources/CanonicalJSON"),
  .systemLibrary(
    name: "CCrypto", path: "Sources/CCrypto", pkgConfig: "libcrypto",
    providers: [.apt(["libssl-dev"])]),
  module(.pure, "Sources/Digests", ["CCrypto"]),
  module(.pure, "Sources/Operations", ["Environment", "CanonicalJSON", "Digests"]),
  module(.pure, "Sources/Harness", ["Environment", "CanonicalJSON", "Operations", deque, heap]),
  module(.pure, "Sources/Linearizability", ["Environment", "Operations"]),
  module(.pure, "Workloads", ["Environment", "Operations", "Harness"]),
  module(.pure, "Checkers", ["Environment", "Operations", "Harness"]),
  module(.pure, "Sources/YAMLDocuments", ["CanonicalJSON", yams]),
  module(
    .pure, "Sources/Scenarios",
    ["Environment", "CanonicalJSON", "Operations", "Harness", "YAMLDocuments"]),
  module(.pure, "Sources/Inventory", ["CanonicalJSON", "YAMLDocuments"]),
  module(.pure, "Sources/AMQP", ["Environment", deque]),
  module(.pure, "Sources/AMQPServer", ["Environment", "AMQP", deque]),
  module(.pure, "Sources/Raft", ["Environment"]),
  module(.pure, "Sources/Broker", ["Environment", "AMQP", "AMQPServer", "Raft", deque]),
  module(.pure, "Sources/Sessions", ["Environment", "Operations", "Harness", "AMQP"]),
  .systemLibrary(
    name: "CRabbitMQ", path: "Sources/CRabbitMQ", pkgConfig: "librabbitmq",
    providers: [.apt(["librabbitmq-dev"])]),
  module(
    .shell, "Sources/Clients",
    [
      "Environment", "Locks", "Hosts", "Operations", "Harness", "AMQP", "Sessions", "CRabbitMQ",
      deque,
      nioCore, nioPosix,
    ]),
  module(.shell, "Sources/Sockets", ["Environment", "Hosts", "CLinux"]),
  module(.shell, "Sources/Relays", ["Environment", "Hosts", "CLinux", "Sockets"]),
  module(.shell, "Sources/Agent", ["Environment", "Locks", "Hosts"]),
  module(
    .shell, "Sources/RemoteHosts",
    ["Environment", "Locks", "Digests", "Hosts", "Inventory", "Agent", "SSH"]),
  module(
    .shell, "Sources/BrokerServer",
    ["Environment", "Locks", "Hosts", "CanonicalJSON", "Broker", "Sockets"]),
  .systemLibrary(
    name: "CLibSSL", path: "Sources/CLibSSL", pkgConfig: "libssl", providers: [.apt(["libssl-dev"])]
  ),
  module(.shell, "Sources/TLS", ["Environment", "Locks", "Hosts", "Sockets", "CLibSSL"]),
  module(
    .shell, "Sources/Systems",
    [
      "Environment", "Locks", "Hosts", "CanonicalJSON", "Operations", "Harness", "AMQP", "Broker",
      "Sockets", "Relays", "BrokerServer", "TLS",
    ]),
  module(.shell, "Sources/Store", ["Environment", "Locks", "Hosts", "Digests", "Operations"]),
  module(
    .procedure, "Sources/Running", ["Environment", "Locks", "Operations", "Harness", "Workloads"]),
  module(
    .procedure, "Sources/Simulator",
    [
      "Environment", "Locks", "Digests", "Operations", "Harness", "Broker", "Sessions", "Running",
      deque, heap,
    ]),
  module(
    .pure, "Sources/Judging",
    [
      "Environment", "CanonicalJSON", "Operations", "Harness", "Linearizability", "Checkers",
    ]),
  .systemLibrary(
    name: "CZlib", path: "Sources/CZlib", pkgConfig: "zlib", providers: [.apt(["zlib1g-dev"])]),
  module(
    .shell, "Sources/Report",
    [
      "Environment", "CanonicalJSON", "Operations", "Harness", "Linearizability", "Checkers",
      "Judging", "CZlib",
    ]),
  module(
    .shell, "Sources/Campaign",
    [
      "Environment", "Hosts", "CanonicalJSON", "Operations", "Harness", "Linearizability",
      "Workloads", "Checkers", "YAMLDocuments", "Scenarios", "Sessions", "Clients", "Relays",
      "Systems", "Store", "Running", "Simulator", "Judging", "Report", nioCore, nioPosix,
    ]),
  .target(name: "CNode", path: "Sources/CNode"),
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
    path: "Sources/CommandLine", swiftSettings: strict),
  .executableTarget(
    name: "stoat-node",
    dependencies: [
      "Environment", "Broker", "Sockets", "Relays", "BrokerServer", "Agent", "CNode",
    ],
    path: "Sources/Node", swiftSettings: strict,
    // No test depends on it: the flag would link the tests like that. Every build builds it.
    linkerSettings: isSanitized ? [] : [.unsafeFlags(["-static-executable"])]),
  module(
    .shell, "Tests/TestSupport",
    ["Environment", "Locks", "Hosts", "CanonicalJSON", "Harness", "AMQP", "Sockets"]),
  module(.pure, "Tests/Mutations", ["Environment", "Operations", "Harness", "Checkers"]),
  module(
    .procedure, "Tests/VirtualWorld",
    ["Environment", "Locks", "Operations", "Harness", "Running", "Simulator", deque]),
  module(
    .shell, "Tests/Liar",
    ["Environment", "Locks", "Operations", "Harness", "AMQP", "Sessions", nioCore, nioPosix]),
  tests(
    "Tests/SimulatorTests",
    [
      "Environment", "Locks", "Operations", "Harness", "Workloads", "AMQP", "Broker", "Running",
      "Simulator", "Campaign",
    ]),
  tests("Tests/EnvironmentTests", ["Environment"]),
  tests("Tests/CanonicalJSONTests", ["CanonicalJSON"]),
  tests("Tests/DigestsTests", ["Digests"]),
  tests(
    "Tests/OperationsTests",
    ["Environment", "CanonicalJSON", "Digests", "Operations", "TestSupport"],
    exclude: ["FirstFormat"]),
  tests("Tests/HarnessTests", ["Environment", "CanonicalJSON", "Operations", "Harness"]),
  tests("Tests/LinearizabilityTests", ["Environment", "Linearizability"]),
  tests(
    "Tests/ScenariosTests",
    [
      "Environment", "CanonicalJSON", "Operations", "Harness", "Workloads", "YAMLDocuments",
      "Scenarios", "TestSupport",
    ]),
  tests("Tests/InventoryTests", ["CanonicalJSON", "YAMLDocuments", "Inventory", "TestSupport"]),
  tests("Tests/WorkloadsTests", ["Environment", "Operations", "Harness", "Workloads"]),
  tests("Tests/AMQPTests", ["Environment", "AMQP", "CRabbitMQ"]),
  tests("Tests/BrokerTests", ["Environment", "AMQP", "Broker"]),
  tests(
    "Tests/BrokerServerTests",
    [
      "Environment", "Hosts", "CanonicalJSON", "AMQP", "Broker", "Sockets", "BrokerServer",
      "TestSupport",
    ]),
  tests("Tests/RaftTests", ["Environment", "Raft"]),
  tests("Tests/AMQPServerTests", ["Environment", "AMQP", "AMQPServer"]),
  tests("Tests/SessionsTests", ["Environment", "Operations", "Harness", "AMQP", "Sessions"]),
  tests(
    "Tests/ClientsTests",
    [
      "Environment", "Locks", "Hosts", "Operations", "Harness", "AMQP", "Sessions", "CRabbitMQ",
      "Clients",
      "Systems", "TestSupport", nioCore, nioPosix,
    ]),
  tests(
    "Tests/RunningTests",
    [
      "Environment", "Locks", "Operations", "Harness", "Workloads", "Scenarios", "Running",
      "Simulator",
      "Judging", "Campaign", "VirtualWorld",
    ]),
  tests(
    "Tests/CampaignTests",
    [
      "Environment", "Hosts", "CanonicalJSON", "Operations", "Harness", "Linearizability",
      "Workloads", "Checkers", "YAMLDocuments", "Scenarios", "Store", "Judging", "Report",
      "Campaign", "TestSupport",
    ]),
  tests("Tests/RelaysTests", ["Environment", "Locks", "Hosts", "CLinux", "Sockets", "Relays"]),
  tests("Tests/HostsTests", ["Environment", "Hosts", "Sockets", "Relays", "Agent"]),
  tests("Tests/SSHTests", ["Environment", "Locks", "Hosts", "SSH", "TestSupport"]),
  tests(
    "Tests/RemoteHostsTests",
    [
      "Environment", "Hosts", "Inventory", "SSH", "Agent", "RemoteHosts", "TestSupport",
    ]),
  tests("Tests/AgentTests", ["Environment", "Locks", "Hosts", "Agent", "TestSupport"]),
  tests(
    "Tests/SystemsTests",
    [
      "Environment", "Locks", "Hosts", "Operations", "Harness", "AMQP", "Sockets", "Relays",
      "Systems", "TestSupport",
    ]),
  tests("Tests/StoreTests", ["Environment", "Locks", "Hosts", "Operations", "Store"]),
  tests(
    "Tests/CheckersTests",
    [
      "Environment", "Operations", "Harness", "Linearizability", "Workloads", "Checkers",
      "Scenarios", "Running", "Judging", "Campaign", "Mutations", "VirtualWorld",
    ], exclude: ["Cases", "Truth"]),
  tests(
    "Tests/ReportTests",
    [
      "Environment", "Locks", "CanonicalJSON", "Operations", "Harness", "Linearizability",
      "Checkers",
      "Judging", "CZlib", "Report", "TestSupport",
    ]),
  tests(
    "Tests/ClusterTests",
    [
      "Environment", "Locks", "Hosts", "CanonicalJSON", "Operations", "Harness", "Workloads",
      "Systems",
      "Store", "Running", "Campaign", "TestSupport", nioCore, nioPosix,
    ]),
  tests(
    "Tests/CommandLineTests",
    [
      "Environment", "Hosts", "CanonicalJSON", "Operations", "Harness", "Systems", "Store",
      "Campaign", "stoat", "TestSupport",
    ], exclude: ["PublicCases", "Runs", "Verdicts"]),
  tests(
    "Tests/LiarTests",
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
