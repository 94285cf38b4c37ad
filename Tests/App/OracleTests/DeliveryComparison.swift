import AMQPServer
import Environment
import Harness
import Judging
import Operations

/// Compares what the checkers say about duplicates and stalls with the bytes that clients saw.
struct DeliveryComparison {
  private(set) var disagreements: [String] = []
  /// The messages that came back after their ack, and the publishers that never recovered.
  private(set) var returnedAcks = 0
  private(set) var stalls = 0

  init(_ queues: [QueueResult], with record: RunRecord, plan: TestPlan, lastFault: Instant?) {
    for queue in queues {
      compareDuplicates(of: queue, record.queues[queue.description.name])
      guard let planned = plan.queues.first(where: { $0.id == queue.description.id }),
        !planned.dropPolicy.rejectsPublishes, planned.options.fanOut == nil
      else { continue }
      let publishes = record.publishes.filter {
        $0.value.message.exchange.isEmpty && $0.value.message.routingKey == planned.name
      }
      for sent in Dictionary(grouping: publishes, by: \.key.client).values {
        compareStall(
          of: queue, sent.map(\.value), since: lastFault ?? .zero,
          deadline: LivenessPlan(plan).progressDeadline)
      }
    }
  }

  private mutating func compareDuplicates(of queue: QueueResult, _ seen: RunRecord.Queue?) {
    let name = queue.description.name
    let traces = seen?.traces.filter { $0.key != .foreign }.values.map(\.self) ?? []
    let duplicated = traces.count { $0.receipts > 1 }
    if let counted = queue.count(.duplicated), counted > duplicated {
      disagreements.append("\(name) has \(counted) duplicates, but clients saw \(duplicated)")
    }
    let returned = traces.count(where: \.hasReturned)
    returnedAcks += returned
    guard let finding = queue.finding(.noResurrection), finding.judgement == .held else { return }
    let excused = finding.exemptions.reduce(0) { $0 + $1.count }
    if excused < returned {
      disagreements.append(
        "\(returned) acked messages came back from \(name), but no-resurrection held with "
          + "\(excused) excused")
    }
  }

  /// A publisher is stuck if it kept sending for the deadline after its last confirm and the last
  /// fault, and never got another confirm.
  private mutating func compareStall(
    of queue: QueueResult, _ sent: [RunRecord.Publish], since lastFault: Instant, deadline: Duration
  ) {
    let start = max(lastFault, sent.compactMap(\.confirmed).max() ?? .zero)
    let later = sent.map(\.sent).filter { $0 > start }
    guard let first = later.min(), let last = later.max(), last - first >= deadline else { return }
    stalls += 1
    if queue.finding(.progress)?.judgement == .held {
      disagreements.append("a publisher of \(queue.description.name) is stuck, but progress held")
    }
  }
}
