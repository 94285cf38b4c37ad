import CanonicalJSON
import Configurations
import Environment
import Testing

@Suite struct UpgradeConcernTests: ExportBuilding {
  @Test(arguments: [
    ("frame-max", "3.13.7", "4.0.5", false), ("frame-max", "4.0.5", "4.1.0", true),
    ("frame-max", "4.1.0", "4.2.5", false), ("x-death", "3.13.7", "4.0.5", true),
    ("x-death", "4.0.5", "4.2.5", false), ("target-version", "3.13.7", "4.3.0", true),
    ("target-version", "4.2.5", "4.3.3", true), ("target-version", "3.13.7", "4.3.4", false),
  ])
  func versionBounds(key: String, version: String, target: String, applies: Bool) throws {
    let survey = try inventory([queue("a")], version: version, target: target).survey
    #expect(survey.concerns.map(\.key).contains(key) == applies)
  }

  @Test(arguments: [
    ("4.3.1", true, false), ("4.3.2", true, true), ("4.3", true, true), ("4.3.2", false, false),
  ])
  func aClassicQueueLosesItsConsumerTimeout(target: String, stays: Bool, isRefused: Bool) throws {
    let timed: JSONValue = [
      "name": "a", "durable": .bool(!stays), "arguments": ["x-consumer-timeout": 60_000],
    ]
    let found = try inventory([timed, queue("b")], target: target)
    let keys = found.survey.groups.flatMap(\.concerns).map(\.key)
    #expect(keys.contains("consumer-timeout") == isRefused)
    let proposal = try #require(MigrationProposal(found))
    let text = String(decoding: proposal.export, as: UTF8.self)
    #expect(text.contains("x-consumer-timeout") != isRefused)
  }

  @Test(arguments: [(["/", "shop"], false), (["/"], true), (["/", "Shop"], true), ([], false)])
  func aVirtualHostThatTheExportDoesNotListGetsAWarning(listed: [String], warns: Bool) throws {
    let vhosts = JSONMember("vhosts", .array(listed.map { ["name": .string($0)] }))
    let found = try inventory([queue("a"), ["name": "b", "vhost": "shop"]], rest: [vhosts])
    #expect(found.warnings.contains { $0.contains("virtual host shop of the queue b") } == warns)
  }

  @Test(arguments: [
    ("x-delayed-message", "4.2.5", ""), ("x-delayed-message", "4.3.6", "change"),
    ("x-lvc", "4.3.6", "note"), ("x-consistent-hash", "4.3.6", ""), ("topic", "4.3.6", ""),
  ])
  func exchangeTypesWithoutMnesia(type: String, target: String, severity: String) throws {
    let exchanges = JSONMember(
      "exchanges", [["name": "a", "type": .string(type)], ["name": "b", "type": .string(type)]])
    let survey = try inventory([queue("a")], target: target, rest: [exchanges]).survey
    let found = survey.concerns.filter { $0.key == type }
    #expect(found.map(\.severity.rawValue).joined() == severity)
  }
}
