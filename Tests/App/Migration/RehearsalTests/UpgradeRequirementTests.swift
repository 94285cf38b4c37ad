import Features
import Procedures
import Program
import Report
import Requests
import TestSupport
import Testing

@testable import Rehearsal

/// What a rehearsal refuses, and what its runbook asks for before an upgrade.
@Suite struct UpgradeRequirementTests {
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  private func export(_ version: String) -> String {
    #"{"rabbit_version": "\#(version)", "queues": [{"vhost": "/", "name": "a", "durable": true}]}"#
  }

  private func plan(
    _ definitions: String, route: String = "in-place", target: String = "4.2.5", conf: String? = nil
  ) async throws -> RehearsalPlan {
    var input = RehearsalInput()
    input.plan.brokerConfiguration.definitions = try scratch.write("definitions", definitions)
    if let conf {
      input.plan.brokerConfiguration.rabbitmqConf = [try scratch.write("rabbitmq.conf", conf)]
    }
    input.targetVersion = target
    input.route = route
    return try await RehearsalPlan(input, isDryRun: true, notices: Notices { _ in })
  }

  /// The message of the usage error; nil if the definitions are accepted.
  private func refusal(of definitions: String, route: String) async throws -> String? {
    do {
      _ = try await plan(definitions, route: route)
      return nil
    } catch let failure as CommandFailure where failure.status == ExitStatus.usage {
      return failure.message
    }
  }

  @Test(arguments: [
    ("3.7.28", "blue-green", true), ("3.8.9", "blue-green", false), ("3.9.29", "in-place", true),
    ("3.10.8", "in-place", false),
  ])
  func oldVersionsAreRefused(version: String, route: String, isRefused: Bool) async throws {
    let message = try await refusal(of: export(version), route: route)
    #expect((message != nil) == isRefused)
  }

  @Test(arguments: [("Shovel", true), ("Federation", true), ("Exchange", false)])
  func operatorLinksNeedAnExport(kind: String, isRefused: Bool) async throws {
    let resources = ["Queue", kind].map {
      "apiVersion: rabbitmq.com/v1beta1\nkind: \($0)\nspec: {name: a, durable: true}\n"
    }
    let message = try await refusal(of: resources.joined(separator: "---\n"), route: "in-place")
    #expect(message?.contains("export_definitions") == (isRefused ? true : nil))
  }

  @Test func anEarlyPatchReleaseIsUpgradedWithinItsSeries() async throws {
    let stop = try await plan(export("3.11.5")).procedure.path[1]
    let required = ReleaseRange.from([3, 11, 18], before: [3, 12])
    #expect(required.contains(stop))
  }

  @Test(arguments: [
    ("mqtt.default_pass", "4.2.5", true), ("mqtt.default_pass", "3.13.7", false),
    ("ssl_options.cacerts.1", "4.2.5", true), ("ssl_options.cacertfile", "4.2.5", false),
    ("definitions.https.url", "4.2.5", true), ("management.load_definitions", "4.0.5", true),
    ("definitions.local.path", "3.13.7", false),
  ])
  func theRunbookNamesKeysThatStopABoot(key: String, target: String, isNamed: Bool) async throws {
    let planned = try await plan(export("3.13.7"), target: target, conf: "\(key) = Quince\n")
    let text = Runbook(planned, result: nil).document.markdown.filter { $0 != "\\" }
    #expect(text.contains(key + ": ") == isNamed)
    #expect(!text.contains("Quince"))
  }

  @Test func theRunbookNamesChangesOfQueuesThatStayClassic() async throws {
    let definitions = """
      {"rabbit_version": "3.13.7", "queues": [{"vhost": "/", "name": "a"},
        {"vhost": "/", "name": "b", "auto_delete": true, "arguments": {"x-consumer-timeout": 9}}]}
      """
    let planned = try await plan(definitions, target: "4.3.6")
    let text = Runbook(planned, result: nil).document.markdown
    #expect(text.contains("b, consumer-timeout"))
  }

  @Test(arguments: [("4.3.3", true), ("4.3.4", false)])
  func theRunbookWarnsOfStalledSnapshots(target: String, warns: Bool) async throws {
    let planned = try await plan(export("3.13.7"), target: target)
    let text = Runbook(planned, result: nil).document.markdown
    #expect(text.contains("#16974") == warns)
  }
}
