import Configurations
import Environment
import Harness
import Testing
import YAMLDocuments

@Suite struct TopologyResourceTests {
  private func definitions(_ resources: (kind: String, spec: String)...) throws -> [NamedText] {
    let documents = resources.map {
      "apiVersion: rabbitmq.com/v1beta1\nkind: \($0.kind)\nspec: {\($0.spec)}\n"
    }
    return try DeploymentFile(NamedText(name: "a.yaml", text: documents.joined(separator: "---\n")))
      .definitions
  }

  @Test func resourcesHaveTheOperatorsDefaults() throws {
    let files = try definitions(
      ("Vhost", "name: v, defaultQueueType: quorum"), ("Queue", "name: a, vhost: v, durable: true"),
      ("Queue", "name: b, durable: true, arguments: {x-dead-letter-exchange: e}"),
      ("Queue", "name: c"), ("Queue", "name: d, type: Quorum, durable: true"),
      ("Exchange", "name: e"), ("Binding", "source: e, destination: d, destinationType: queue"),
      ("Policy", "name: p, pattern: ^b, definition: {ha-mode: all}"),
      ("OperatorPolicy", "name: o, pattern: ^b, definition: {max-length: 5}"),
      ("Shovel", "name: s, srcQueue: c"), ("User", "tags: []"))
    let survey = try QueueInventory(try #require(files.first), now: { .zero }).survey
    let groups = survey.groups.map {
      "\($0.members.flatMap(\.queues).joined()) \($0.type) \($0.readiness) \($0.settings.pairs)"
    }
    #expect(
      groups == [
        "da quorum notNeeded ",
        "b mirrored unchanged dead-letter-exchange=* ha-mode=all max-length=5",
        "c classic blocked ",
      ])
    #expect(survey.links.map(\.queues) == [["c"], ["d"]])
  }

  @Test(arguments: [
    ("queue", "name: a", "\"Queue\""), ("Queue", "name: a, auto_delete: true", "autoDelete"),
  ])
  func aMisspellingIsNotSkipped(kind: String, spec: String, hint: String) {
    let error = #expect(throws: DocumentError.self) {
      try definitions(("User", "tags: []"), (kind, spec))
    }
    #expect(error?.problem.contains(hint) == true)
  }

  @Test func errorsNameTheResource() throws {
    let nameless = #expect(throws: DocumentError.self) { try definitions(("Queue", "vhost: v")) }
    #expect(nameless?.line == 1 && nameless?.problem.contains("spec.name") == true)
    let two = #expect(throws: DocumentError.self) {
      try definitions(
        ("Queue", "name: a, rabbitmqClusterReference: {name: one}"),
        ("Queue", "name: b, rabbitmqClusterReference: {name: two}"))
    }
    #expect(two?.problem.contains("2 clusters (one, two)") == true)
  }
}
