import Environment
import Harness
import Judging
import Procedures

extension RehearsalPlan {
  /// How many runs it makes, and about how long they take on an idle machine.
  package var estimate: String {
    let total = ([nil] + injections.map(Optional.some)).map(estimatedSeconds).reduce(0, +)
    let limit = input.budget.map { ", but no run begins after \(Readable.duration($0))" } ?? ""
    return "\(Readable.counted(injections.count + 1, "run")); expect about "
      + "\(Readable.counted((total + 59) / 60, "minute")) on an idle machine" + limit
  }

  /// The last step of a run. One with a fault ends once the queues have moved, unless its step
  /// comes later; nil if it goes on to the end.
  func lastStep(with injection: Injection?) -> String? {
    guard let injection else { return nil }
    if injection.kind == .back { return injection.step }
    let last = tested.steps.map(\.id).last { $0 == injection.step || $0 == tested.lastMove }
    return last == tested.lastMove ? last : nil
  }

  private func estimatedSeconds(with injection: Injection?) -> Int {
    let last = tested.steps.firstIndex { $0.id == lastStep(with: injection) }
    let steps = tested.steps[...(last ?? tested.steps.count - 1)]
    let boots =
      tested.nodes * (new == nil ? 1 : 2) + steps.count { $0.id.hasBytePrefix("upgrade-") }
    let transfer = (load?.streams.reduce(0) { $0 + $1.backlog } ?? 0) / 4_000
    let pass = steps.count * 4 + steps.count(where: \.movesMessages) * transfer
    let fault = injection == nil ? 0 : injection?.kind == .back ? pass : 30
    return 20 + boots * 5 + pass + fault
  }
}
