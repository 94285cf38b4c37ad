import Configurations
import Environment
import Harness
import Judging
import Planning
import Procedures
import RecordingProxy
import Report

/// What a larger backlog costs, at the rate at which a rehearsal has moved its own.
struct TransferEstimate {
  private static let backlogs = [100_000, 1_000_000, 10_000_000]
  /// Fewer messages measure only the fixed cost of the steps.
  private static let minMessages = 500
  private static let messageSize = 1_000
  /// As in the script's own check: the write-ahead log and a segment each have the message.
  private static let diskPerMessage = 2 * (messageSize + 500)

  /// Messages per second.
  let rate: Int
  private let isInPlace: Bool

  /// Nil unless the run without faults has passed with a backlog.
  init?(_ plan: RehearsalPlan, account: RunAccount) {
    isInPlace = plan.tested.route == .inPlace
    let steps = plan.tested.steps.prefix { $0.id != plan.tested.lastMove }.filter(\.movesMessages)
    let time = account.steps.filter { figures in steps.contains { $0.id == figures.step } }
      .reduce(Duration.zero) { $0 + $1.duration }
    let moved = plan.topology.queues.filter { [isInPlace] in $0.moves || !isInPlace }
    let names = Set(moved.map(\.qualifiedName))
    let streams = plan.load?.streams.filter { $0.isDirect && names.contains($0.path.ends[0]) }
    let messages = streams?.reduce(0) { $0 + $1.backlog } ?? 0
    guard account.verdict == .valid, time > .zero, messages >= Self.minMessages else { return nil }
    rate = max(1, Int(Double(messages * (isInPlace ? 2 : 1)) / (time / .seconds(1))))
  }

  var blocks: [Block] {
    let rows = Self.backlogs.map { backlog -> [String] in
      let moves = isInPlace ? [1, 2] : [1]
      return [Readable.count(backlog)]
        + moves.map { Readable.duration(.seconds(backlog * $0 / rate)) }
        + [Readable.count(backlog * Self.diskPerMessage / 1_000_000) + " MB"]
    }
    let times = isInPlace ? ["consumers pause", "publishers by name pause"] : ["transfer"]
    let columns = [isInPlace ? "backlog of a batch" : "backlog"] + times + ["disk per node"]
    return [
      .text(
        "The rehearsal moved \(Readable.count(rate)) messages per second, with small messages and "
          + "all nodes on one machine. That includes the fixed cost of each step, so the real "
          + "rate can be several times higher; --backlog 5000 measures it better. At this rate, a "
          + "backlog adds the following. "
          + (isInPlace ? "" : "It does not lengthen the pause of the consumers. ")
          + "The disk space is for messages of 1 kB; migrate.sh --check uses your own sizes."),
      .table(DataTable("Estimates", columns.map { .figure($0) }, texts: rows)),
    ]
  }
}
