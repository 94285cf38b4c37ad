import CanonicalJSON
import Environment
import Harness
import Operations

/// What the steps of a stored run were seen to do, which only faults.jsonl records.
struct StepEvidence {
  private var byStep: [FaultID: FaultEvidence] = [:]

  /// Of the figures, only `queues` and `before` are read. Lines without evidence are skipped.
  init(faultsFile text: String) {
    for line in text.textLines {
      guard let record = try? JSONReader(JSONValue(parsing: line), path: "faults.jsonl"),
        let step: UInt32 = try? record.integer("fault"),
        let evidence = try? record.member("evidence")
      else { continue }
      let figures = ((try? evidence.array("figures")) ?? []).compactMap { figure -> FaultFigure? in
        let names: [String: FaultFigure.Name] = ["queues": .queues, "before": .before]
        guard let name = (try? figure.string("name")).flatMap({ names[$0] }),
          let value: Int64 = try? figure.integer("value")
        else { return nil }
        return FaultFigure(name, value)
      }
      byStep[FaultID(step)] = FaultEvidence(figures: figures)
    }
  }

  /// Whether the step got as far as its verification.
  func exists(for step: FaultID) -> Bool { byStep[step] != nil }

  func crashedQueue(of step: FaultID) -> QueueID? { byStep[step]?.crashedQueue }

  func waitForCall(of step: FaultID) -> Duration { byStep[step]?.waitForCall ?? .zero }
}
