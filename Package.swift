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

func module(
  _ name: String, _ dependencies: [Target.Dependency] = [], path: String? = nil
) -> Target {
  .target(name: name, dependencies: dependencies, path: path, swiftSettings: strict)
}

func tests(
  _ name: String, _ dependencies: [Target.Dependency], exclude: [String] = []
) -> Target {
  .testTarget(name: name, dependencies: dependencies, exclude: exclude, swiftSettings: strict)
}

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
  targets: [
    .target(name: "CChecksum"),
    module("Environment", ["CChecksum"]),
    module("Locks"),
    .target(name: "CLinux"),
    .systemLibrary(name: "CLibSSH", pkgConfig: "libssh", providers: [.apt(["libssh-dev"])]),
    module("SSH", ["Environment", "Locks", "CLibSSH"]),
    module("Hosts", ["Environment", "Locks", "CLinux"]),
    module("CanonicalJSON"),
    .systemLibrary(name: "CCrypto", pkgConfig: "libcrypto", providers: [.apt(["libssl-dev"])]),
    module("Digests", ["CCrypto"]),
    module("Operations", ["Environment", "CanonicalJSON", "Digests"]),
    module("Harness", ["Environment", "CanonicalJSON", "Operations", deque, heap]),
    module("Linearizability", ["Environment", "Operations"]),
    module("Workloads", ["Environment", "Operations", "Harness"], path: "Workloads"),
    module("Checkers", ["Environment", "Operations", "Harness"], path: "Checkers"),
    module("YAMLDocuments", ["CanonicalJSON", yams]),
    module(
      "Scenarios", ["Environment", "CanonicalJSON", "Operations", "Harness", "YAMLDocuments"]),
    module("Inventory", ["CanonicalJSON", "YAMLDocuments"]),
    module("AMQP", ["Environment", deque]),
    module("AMQPServer", ["Environment", "AMQP", deque]),
    module("Raft", ["Environment"]),
    module("Broker", ["Environment", "AMQP", "AMQPServer", "Raft", deque]),
    module("Sessions", ["Environment", "Operations", "Harness", "AMQP"]),
    .systemLibrary(
      name: "CRabbitMQ", pkgConfig: "librabbitmq", providers: [.apt(["librabbitmq-dev"])]),
    module(
      "Clients",
      [
        "Environment", "Locks", "Hosts", "Operations", "Harness", "AMQP", "Sessions", "CRabbitMQ",
        deque,
        nioCore, nioPosix,
      ]),
    module("Sockets", ["Environment", "Hosts", "CLinux"]),
    module("Relays", ["Environment", "Hosts", "CLinux", "Sockets"]),
    module("Agent", ["Environment", "Locks", "Hosts"]),
    module(
      "RemoteHosts",
      ["Environment", "Locks", "Digests", "Hosts", "Inventory", "Agent", "SSH"]),
    module(
      "BrokerServer",
      ["Environment", "Locks", "Hosts", "CanonicalJSON", "Broker", "Sockets"]),
    .systemLibrary(name: "CLibSSL", pkgConfig: "libssl", providers: [.apt(["libssl-dev"])]),
    module("TLS", ["Environment", "Locks", "Hosts", "Sockets", "CLibSSL"]),
    module(
      "Systems",
      [
        "Environment", "Locks", "Hosts", "CanonicalJSON", "Operations", "Harness", "AMQP", "Broker",
        "Sockets", "Relays", "BrokerServer", "TLS",
      ]),
    module("Store", ["Environment", "Locks", "Hosts", "Digests", "Operations"]),
    module(
      "Running", ["Environment", "Locks", "Operations", "Harness", "Workloads"]),
    module(
      "Simulator",
      [
        "Environment", "Locks", "Digests", "Operations", "Harness", "Broker", "Sessions", "Running",
        deque, heap,
      ]),
    module(
      "Judging",
      [
        "Environment", "CanonicalJSON", "Operations", "Harness", "Linearizability", "Checkers",
      ]),
    .systemLibrary(name: "CZlib", pkgConfig: "zlib", providers: [.apt(["zlib1g-dev"])]),
    module(
      "Report",
      [
        "Environment", "CanonicalJSON", "Operations", "Harness", "Linearizability", "Checkers",
        "Judging", "CZlib",
      ]),
    module(
      "Campaign",
      [
        "Environment", "Hosts", "CanonicalJSON", "Operations", "Harness", "Linearizability",
        "Workloads", "Checkers", "YAMLDocuments", "Scenarios", "Sessions", "Clients", "Relays",
        "Systems", "Store", "Running", "Simulator", "Judging", "Report", nioCore, nioPosix,
      ]),
    .target(name: "CNode"),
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
      "TestSupport",
      ["Environment", "Locks", "Hosts", "CanonicalJSON", "Harness", "AMQP", "Sockets"],
      path: "Tests/TestSupport"),
    module(
      "Mutations", ["Environment", "Operations", "Harness", "Checkers"], path: "Tests/Mutations"),
    module(
      "VirtualWorld",
      ["Environment", "Locks", "Operations", "Harness", "Running", "Simulator", deque],
      path: "Tests/VirtualWorld"),
    module(
      "Liar",
      ["Environment", "Locks", "Operations", "Harness", "AMQP", "Sessions", nioCore, nioPosix],
      path: "Tests/Liar"),
    tests(
      "SimulatorTests",
      [
        "Environment", "Locks", "Operations", "Harness", "Workloads", "AMQP", "Broker", "Running",
        "Simulator", "Campaign",
      ]),
    tests("EnvironmentTests", ["Environment"]),
    tests("CanonicalJSONTests", ["CanonicalJSON"]),
    tests("DigestsTests", ["Digests"]),
    tests(
      "OperationsTests",
      ["Environment", "CanonicalJSON", "Digests", "Operations", "TestSupport"],
      exclude: ["FirstFormat"]),
    tests("HarnessTests", ["Environment", "CanonicalJSON", "Operations", "Harness"]),
    tests("LinearizabilityTests", ["Environment", "Linearizability"]),
    tests(
      "ScenariosTests",
      [
        "Environment", "CanonicalJSON", "Operations", "Harness", "Workloads", "YAMLDocuments",
        "Scenarios", "TestSupport",
      ]),
    tests("InventoryTests", ["CanonicalJSON", "YAMLDocuments", "Inventory", "TestSupport"]),
    tests("WorkloadsTests", ["Environment", "Operations", "Harness", "Workloads"]),
    tests("AMQPTests", ["Environment", "AMQP", "CRabbitMQ"]),
    tests("BrokerTests", ["Environment", "AMQP", "Broker"]),
    tests(
      "BrokerServerTests",
      [
        "Environment", "Hosts", "CanonicalJSON", "AMQP", "Broker", "Sockets", "BrokerServer",
        "TestSupport",
      ]),
    tests("RaftTests", ["Environment", "Raft"]),
    tests("AMQPServerTests", ["Environment", "AMQP", "AMQPServer"]),
    tests("SessionsTests", ["Environment", "Operations", "Harness", "AMQP", "Sessions"]),
    tests(
      "ClientsTests",
      [
        "Environment", "Locks", "Hosts", "Operations", "Harness", "AMQP", "Sessions", "CRabbitMQ",
        "Clients",
        "Systems", "TestSupport", nioCore, nioPosix,
      ]),
    tests(
      "RunningTests",
      [
        "Environment", "Locks", "Operations", "Harness", "Workloads", "Scenarios", "Running",
        "Simulator",
        "Judging", "Campaign", "VirtualWorld",
      ]),
    tests(
      "CampaignTests",
      [
        "Environment", "Hosts", "CanonicalJSON", "Operations", "Harness", "Linearizability",
        "Workloads", "Checkers", "YAMLDocuments", "Scenarios", "Store", "Judging", "Report",
        "Campaign", "TestSupport",
      ]),
    tests("RelaysTests", ["Environment", "Locks", "Hosts", "CLinux", "Sockets", "Relays"]),
    tests("HostsTests", ["Environment", "Hosts", "Sockets", "Relays", "Agent"]),
    tests("SSHTests", ["Environment", "Locks", "Hosts", "SSH", "TestSupport"]),
    tests(
      "RemoteHostsTests",
      [
        "Environment", "Hosts", "Inventory", "SSH", "Agent", "RemoteHosts", "TestSupport",
      ]),
    tests("AgentTests", ["Environment", "Locks", "Hosts", "Agent", "TestSupport"]),
    tests(
      "SystemsTests",
      [
        "Environment", "Locks", "Hosts", "Operations", "Harness", "AMQP", "Sockets", "Relays",
        "Systems", "TestSupport",
      ]),
    tests("StoreTests", ["Environment", "Locks", "Hosts", "Operations", "Store"]),
    tests(
      "CheckersTests",
      [
        "Environment", "Operations", "Harness", "Linearizability", "Workloads", "Checkers",
        "Scenarios", "Running", "Judging", "Campaign", "Mutations", "VirtualWorld",
      ], exclude: ["Cases", "Truth"]),
    tests(
      "ReportTests",
      [
        "Environment", "Locks", "CanonicalJSON", "Operations", "Harness", "Linearizability",
        "Checkers",
        "Judging", "CZlib", "Report", "TestSupport",
      ]),
    tests(
      "ClusterTests",
      [
        "Environment", "Locks", "Hosts", "CanonicalJSON", "Operations", "Harness", "Workloads",
        "Systems",
        "Store", "Running", "Campaign", "TestSupport", nioCore, nioPosix,
      ]),
    tests(
      "CommandLineTests",
      [
        "Environment", "Hosts", "CanonicalJSON", "Operations", "Harness", "Systems", "Store",
        "Campaign", "stoat", "TestSupport",
      ], exclude: ["PublicCases", "Runs", "Verdicts"]),
    tests(
      "LiarTests",
      [
        "Environment", "Hosts", "CanonicalJSON", "Operations", "Harness", "Workloads", "Scenarios",
        "Systems", "Store", "Judging", "Campaign", "TestSupport", "Liar",
      ]),
    tests("TidyTests", []),
  ],
  swiftLanguageModes: [.v6]
)
