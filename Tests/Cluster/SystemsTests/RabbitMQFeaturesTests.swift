import Harness
import Operations
import Testing

@testable import Systems

@Suite struct RabbitMQFeaturesTests {
  private func installation(_ version: String) -> RabbitMQInstallation {
    RabbitMQInstallation(
      serverScript: "", version: version, erlangRoot: "", erlangVersion: "25", erlCall: "",
      epmd: "")
  }

  @Test func rowsAreInOrder() {
    let releases = RabbitMQFeatures.table.map(\.since)
    #expect(zip(releases, releases.dropFirst()).allSatisfy { $0.lexicographicallyPrecedes($1) })
    #expect(RabbitMQFeatures.endOfMirrors == "4.0" && RabbitMQFeatures.firstWithKhepri == "4.0")
  }

  @Test(arguments: [
    ("3.7.28", "metadata in Mnesia"), ("3.10.8", "metadata in Mnesia"),
    ("4.0.5", "metadata in Mnesia or Khepri, at most 20 redeliveries by a quorum queue"),
    (
      "4.3.6",
      "metadata in Khepri, partition handling without effect, at most 20 redeliveries by a quorum "
        + "queue"
    ),
  ])
  func whatPeopleAreTold(version: String, summary: String) {
    #expect(installation(version).features.summary == summary)
  }

  /// Who judges histories or attaches to brokers goes by numbers of versions, too.
  @Test(arguments: ["3.8.9", "3.10.8", "3.13.7", "4.0.5", "4.2.1", "4.3.6"])
  func othersSayTheSame(version: String) {
    let features = installation(version).features
    let position: RequeuePolicy =
      features.redeliveries == nil && version != "3.8.9" ? .back : .front
    #expect(RequeuePolicy.declared(by: .quorum, of: "rabbitmq \(version)") == position)
    let greeting = BrokerGreeting(product: "RabbitMQ", version: version)
    #expect(greeting.hasMirroredQueues == features.hasMirrors)
  }

  @Test(arguments: [
    ("4.0.5", "4.3.6", "4.0.5 -> 4.2 -> 4.3.6"), ("3.13.7", "4.3.6", "3.13.7 -> 4.2 -> 4.3.6"),
    ("3.10.8", "4.0.5", "3.10.8 -> 3.11 -> 3.12 -> 3.13 -> 4.0.5"),
    ("3.8.9", "3.12.1", "3.8.9 -> 3.10 -> 3.11 -> 3.12.1"),
  ])
  func refusalsNameTheWay(from: String, to: String, way: String) {
    #expect(
      installation(to).refusal(ofDataFrom: installation(from))
        == "RabbitMQ allows no upgrade from \(from) to \(to) in one step, only \(way)")
  }
}
