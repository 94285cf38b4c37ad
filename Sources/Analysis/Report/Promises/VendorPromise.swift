import Features
import Harness
import Judging
import Operations

/// What the makers of a broker say in its documentation about a guarantee, and where.
///
/// The sentences are ours; they were compared with the pages on 2026-12-23.
package struct VendorPromise: Sendable {
  /// The guarantee that it is about.
  var guarantee: Guarantee
  /// For which queues; nil for all.
  var kind: QueueKind?
  /// What is promised, in a sentence.
  var words: String
  /// The page behind the documentation's address.
  var page: String

  /// What is documented of a system; nothing for those whose documentation is not known here.
  static func all(of system: String) -> [VendorPromise] {
    system == "rabbitmq" ? rabbitMQ : []
  }

  /// The address of its page for a version; that of the oldest documentation that is still there
  /// for earlier ones.
  func address(version: String) -> String {
    Self.address(of: page, hasMirroredQueues: BrokerRelease(version)?.has(.mirroredQueues) == true)
  }

  /// The address of a page in RabbitMQ's documentation, for releases with or without mirroring.
  package static func address(of page: String, hasMirroredQueues: Bool) -> String {
    "https://www.rabbitmq.com/docs/\(hasMirroredQueues ? "3.13/" : "")\(page)"
  }

  private static let rabbitMQ = [
    VendorPromise(
      guarantee: .atLeastOnce, kind: .plain,
      words: "a persistent message is confirmed once it is on the disk of the queue's node",
      page: "confirms#when-publishes-are-confirmed"),
    VendorPromise(
      guarantee: .atLeastOnce, kind: .mirrored,
      words: "a message is confirmed once all mirrors have accepted it",
      page: "ha#confirms-transactions"),
    VendorPromise(
      guarantee: .atLeastOnce, kind: .mirrored,
      words: "recovery from a split brain keeps one side and loses the changes made on the others",
      page: "partitions#recovering"),
    VendorPromise(
      guarantee: .atLeastOnce, kind: .quorum,
      words: "no confirmed message is lost as long as a majority of the queue's nodes is not gone "
        + "permanently",
      page: "quorum-queues#data-safety"),
    VendorPromise(
      guarantee: .atLeastOnce, kind: .stream,
      words:
        "a majority has a confirmed message, but has not synced it, so a power failure can lose it",
      page: "streams#data-safety"),
    VendorPromise(
      guarantee: .flaggedRedelivery, kind: nil,
      words: "what is delivered again is marked as redelivered, and a first delivery is not",
      page: "confirms#automatic-requeueing"),
    VendorPromise(
      guarantee: .channelOrder, kind: nil,
      words: "first deliveries to one consumer come in the order in which one channel published",
      page: "queues#message-ordering"),
  ]
}

extension RunResult {
  /// What the documentation of the system promises beside what came out; nothing where it is not
  /// known.
  var vendorPromises: [Block] {
    let rows = VendorPromise.all(of: identity.systemName).flatMap { promise in
      queueTypes.filter { promise.kind.map { [$0] }?.contains($0.kind) ?? ($0.kind != .stream) }.map
      { type -> [RichText] in
        let finding = type.finding(promise.guarantee)
        let address = promise.address(version: identity.systemVersion)
        return [
          .text(promise.guarantee.rawValue), .text(type.kind.displayName),
          .link(promise.words, to: address),
          .text(finding.words).toned(finding.tone(isRequired: true)),
        ]
      }
    }
    let table = DataTable(
      "Documented and observed behaviour",
      ["guarantee", "queue type", "documented", "in this run"], rows: rows)
    return [.fold("What the documentation of \(identity.system) says", [.table(table)])]
  }
}
