import CanonicalJSON
import Clients
import Environment
import Harness
import Operations
import RemoteHosts
import Scenarios
import Store
import Systems
import TestSupport
import Testing
import Workloads

@testable import Planning

@Suite struct RunSpecTests {
  private static func spec(_ system: SystemSpec) -> RunSpec {
    RunSpec(plan: PlanOptions().plan(), control: PlanOptions().controlPlan(), system: system)
  }

  private static func stored(_ text: String) throws -> RunSpec? {
    let scratch = try ScratchDirectory()
    try scratch.write("spec.json", text)
    return try withExtendedLifetime(scratch) { try RunSpec(in: RunDirectory(existing: $0.path)) }
  }

  /// Nightly cells are identified by these digests, which release 8cb222e7 computed.
  @Test(arguments: [
    ("losing", "queue", 60, "fdee303cdfd643a"), ("losing", "dead-letter", 5, "c8bf8813604a62c2"),
    ("cut-while-resuming", "queue", 5, "3606df467b681631"),
  ])
  func aConfigurationKeepsItsDigest(name: String, workload: String, tick: Int, digest: String)
    throws
  {
    var options = try PlanOptions(#require(ScenarioLibrary.named(name)))
    options.use(try #require(WorkloadCatalogue.named(workload)))
    options.setNetTick(.seconds(tick))
    let spec = RunSpec(options, withControl: false, system: SystemSpec(.simulated))
    #expect(spec.seedlessDigest == digest)
  }

  @Test(arguments: SystemSpec.Broker.allCases)
  func defaultsRoundTrip(broker: SystemSpec.Broker) throws {
    let spec = RunSpec(plan: PlanOptions().plan(), system: SystemSpec(broker))
    #expect(try Self.stored(spec.json.text()) == spec)
  }

  @Test func everySettingRoundTrips() throws {
    var system = SystemSpec(.rabbitmq)
    let host = HostEntry(
      name: "a", ssh: "me@a:2222", address: "127.0.0.2", directory: "/var/tmp/a",
      identities: ["key-a"], rabbitmqHome: "/opt/a")
    system.hosts = HostsSpec(
      HostInventory(hosts: [host, HostEntry(name: "b", ssh: "b")]), identities: ["key"],
      sshConfig: "ssh.conf", acceptsNewHostKeys: true)
    (system.client, system.cuts, system.netOctet) = (.rabbitMQC, .nft, 7)
    (system.keepsData, system.keepsRemoteFiles, system.usesKhepri) = (true, true, true)
    system.tracesReplicas = true
    (system.version, system.home, system.upgradeTo) = ("4.0.5", "/opt/rabbitmq", "4.3.6")
    (system.plantedBugs, system.diskLoser) = (["M1", "M4"], NodeID(3))
    system.addresses = [try AttachedAddress(parsing: "amqps://localhost:5999")]
    system.tls = TLSSettings(authorities: "ca", certificate: "crt", key: "key", serverName: "name")
    let spec = Self.spec(system)
    #expect(try Self.stored(spec.json.text(pretty: true)) == spec)
    #expect(spec.json["version"] == 2)
    // A new property needs a key, or it is lost when a spec is stored.
    let keys = try JSONReader(system.json, path: "system").members().count
    let tlsKeys = Mirror(reflecting: system.tls).children.count
    // The commands of a faults file are left out on purpose.
    let stored = Mirror(reflecting: system).children.count { $0.label != "disruption" }
    #expect(keys == stored - 1 + tlsKeys)
  }

  @Test func credentialsAreNotStored() throws {
    var system = SystemSpec(.attached)
    system.addresses = [try AttachedAddress(parsing: "amqp://alice:s3cret@localhost:5999/billing")]
    let text = Self.spec(system).json.text()
    #expect(["alice", "s3cret", "billing"].filter(text.contains) == [])
    #expect(system.json["attach"] == ["amqp://localhost:5999"])
  }

  @Test func theFixtureOfVersion1Opens() throws {
    let spec = try #require(try Self.stored(ProjectFiles.text("Tests/Fixtures/spec-1.json")))
    #expect(spec.system.broker == .embedded)
    #expect(spec.system.plantedBugs == ["M1"])
    #expect(spec.plans.map(\.seed) == [7, 7])
  }

  @Test(arguments: [
    ("\"version\":1", "\"version\":3", "spec.version"),
    ("stoat-spec", "stoat-results", "spec.format"),
    ("\"broker\":\"embedded\"", "\"broker\":\"kafka\"", "spec.system.broker"),
  ])
  func anErrorNamesTheKey(old: String, new: String, key: String) throws {
    let text = Self.spec(SystemSpec(.embedded)).json.text().replacing(old, with: new)
    let error = try #require(throws: PlanError.self) { try Self.stored(text) }
    #expect(error.description.contains(key))
  }

  @Test func aRunWithoutTheFileHasNoSpec() throws {
    let scratch = try ScratchDirectory()
    #expect(try RunSpec(in: RunDirectory(existing: scratch.path)) == nil)
  }
}
