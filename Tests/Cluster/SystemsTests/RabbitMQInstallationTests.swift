import Environment
import Harness
import Hosts
import TestNeeds
import TestSupport
import Testing

@testable import Systems

@Suite(.needs(.processes)) struct RabbitMQInstallationTests {
  private let tree = FakeTree()

  @Test func packagedLayout() async throws {
    try tree.erlang()
    try tree.rabbitMQ("packaged/lib/rabbitmq_server-3.10.8", version: "3.10.8")
    try tree.link(
      "packaged/bin/rabbitmq-server", to: "../lib/rabbitmq_server-3.10.8/sbin/rabbitmq-server")
    let found = try await tree.find()
    #expect(found.serverScript == "\(tree.path)/packaged/bin/rabbitmq-server")
    #expect(found.version == "3.10.8")
    #expect(found.erlangRoot == "\(tree.path)/erlang")
    #expect(found.erlangVersion == "25.2.3")
    #expect(found.erlCall == "\(tree.path)/erlang/lib/erl_interface-5.3/bin/erl_call")
    #expect(found.epmd == "\(tree.path)/erlang/bin/epmd")
  }

  @Test func genericUnixTreeOfAnyName() async throws {
    try tree.erlang()
    try tree.rabbitMQ("mine", version: "3.13.7")
    let found = try await tree.find(home: "mine")
    #expect(found.serverScript == "\(tree.path)/mine/sbin/rabbitmq-server")
    #expect(found.version == "3.13.7")
  }

  @Test func versionFromTheDirectoriesWhenTheApplicationFileIsOdd() async throws {
    try tree.erlang()
    try tree.script("mine/sbin/rabbitmq-server")
    try tree.file("mine/plugins/rabbit-3.12.0/ebin/rabbit.app", "{vsn,git}")
    #expect(try await tree.find(home: "mine").version == "3.12.0")
    try tree.script("rabbitmq_server-3.9.1/sbin/rabbitmq-server")
    #expect(try await tree.find(home: "rabbitmq_server-3.9.1").version == "3.9.1")
  }

  /// What scripts/rabbitmq unpacks has its Erlang beside it, and says of which packages it is.
  @Test func unpackedVersionsHaveTheirOwnErlang() async throws {
    try tree.erlang()
    try tree.rabbitMQ("four/home", version: "4.0.5")
    for name in ["erl", "epmd", "erl_call"] { try tree.script("four/erlang/bin/\(name)") }
    try tree.file("four/packages", "erlang-base 1:27\nrabbitmq-server 4.0.5-6\n")
    let found = try await tree.find(home: "four/home")
    #expect(found.erlangRoot == "\(tree.path)/four/erlang")
    #expect(found.packages == ["erlang-base 1:27", "rabbitmq-server 4.0.5-6"])
  }

  /// Before 3.9 the server itself is an archive.
  @Test func anArchiveGivesTheVersion() async throws {
    try tree.erlang()
    try tree.script("old/sbin/rabbitmq-server")
    try tree.file("old/plugins/rabbit-3.8.9.ez", "PK rabbit-3.8.9/ebin/rabbit.beam")
    #expect(try await tree.find(home: "old").version == "3.8.9")
  }

  private func failure(home: String? = nil) async throws -> String {
    let failure = try #require(
      await #expect(throws: SystemFailure.self) { try await tree.find(home: home) })
    #expect(failure.kind == .unavailable)
    return failure.description
  }

  @Test func missingRabbitMQSaysWhatToInstall() async throws {
    try tree.erlang()
    let text = try await failure()
    #expect(text.contains("RabbitMQ is not installed"))
    #expect(text.contains("\(tree.path)/packaged/bin/rabbitmq-server"))
    #expect(text.contains("apt-get install rabbitmq-server"))
  }

  @Test func homeWithoutRabbitMQIsNamed() async throws {
    try tree.erlang()
    #expect(try await failure(home: "empty").contains("no RabbitMQ in \(tree.path)/empty"))
    try tree.script("odd/sbin/rabbitmq-server")
    #expect(try await failure(home: "odd").contains("has no plugins/rabbit-VERSION"))
  }

  @Test func missingErlangSaysWhatToInstall() async throws {
    try tree.rabbitMQ("mine", version: "3.13.7")
    let text = try await failure(home: "mine")
    #expect(text.contains("there is no erl in \(tree.path)/nothing:\(tree.path)/bin"))
    #expect(text.contains("apt-get install erlang-base"))
  }

  @Test func erlangWithoutErlCallIsNamed() async throws {
    try tree.rabbitMQ("mine", version: "3.13.7")
    try tree.script("erlang/bin/erl")
    try tree.link("bin/erl", to: "../erlang/bin/erl")
    #expect(try await failure(home: "mine").contains("\(tree.path)/erlang has no erl_call"))
  }

  /// The package as Debian lays it out, on a host of which nothing is known but its answers.
  @Test func packageOnAnotherHost() async throws {
    let host = ScriptedHost(name: "h1", clock: LeapingClock()) { _, _ in ScriptedProcess() }
    let missing = await #expect(throws: SystemFailure.self) {
      try await RabbitMQInstallation.find(home: nil, on: host)
    }
    #expect(missing?.description.hasPrefix("RabbitMQ is not installed on h1: ") == true)
    let tree = "/usr/lib/rabbitmq/lib/rabbitmq_server-3.10.8"
    host.install("/usr/lib/rabbitmq/bin/rabbitmq-server", linkTo: "\(tree)/sbin/rabbitmq-server")
    host.append("{vsn, \"3.10.8\"}", to: "\(tree)/plugins/rabbit-3.10.8/ebin/rabbit.app")
    host.install("/bin/erl", linkTo: "/usr/lib/erlang/bin/erl")
    host.install("/usr/lib/erlang/erts-13.1.5/bin/epmd")
    host.install("/usr/lib/erlang/lib/erl_interface-5.3/bin/erl_call")
    host.append("25.2.3\n", to: "/usr/lib/erlang/releases/25/OTP_VERSION")
    host.append("none", to: "/usr/lib/erlang/releases/RELEASES")
    #expect(
      try await RabbitMQInstallation.find(home: nil, on: host)
        == RabbitMQInstallation(
          serverScript: "/usr/lib/rabbitmq/bin/rabbitmq-server", version: "3.10.8",
          erlangRoot: "/usr/lib/erlang", erlangVersion: "25.2.3",
          erlCall: "/usr/lib/erlang/lib/erl_interface-5.3/bin/erl_call",
          epmd: "/usr/lib/erlang/erts-13.1.5/bin/epmd"))
    host.refuse(SystemFailure(.timedOut, "h1 is out of reach"))
    let silent = await #expect(throws: SystemFailure.self) {
      try await RabbitMQInstallation.find(home: nil, on: host)
    }
    #expect(silent?.description == "h1 is out of reach")
  }
}
