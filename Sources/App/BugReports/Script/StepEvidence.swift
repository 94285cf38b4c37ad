import CanonicalJSON
import Environment
import Harness
import Operations

/// What the steps of a stored run were seen to do, which only faults.jsonl records.
struct StepEvidence {
  private var byStep: [FaultID: FaultEvidence] = [:]

  /// Of the figures, only `queues` is read. Lines without evidence are skipped.
  init(faultsFile text: String) {
    for line in text.textLines {
      guard let record = try? JSONReader(JSONValue(parsing: line), path: "faults.jsonl"),
        let step: UInt32 = try? record.integer("fault"),
        let evidence = try? record.member("evidence")
      else { continue }
      let figures = ((try? evidence.array("figures")) ?? []).compactMap { figure -> FaultFigure? in
        guard (try? figure.string("name")) == "queues",
          let value: Int64 = try? figure.integer("value")
        else { return nil }
        return FaultFigure(.queues, value)
      }
      byStep[FaultID(step)] = FaultEvidence(figures: figures)
    }
  }

  /// Whether the step got as far as its verification.
  func exists(for step: FaultID) -> Bool { byStep[step] != nil }

  func crashedQueue(of step: FaultID) -> QueueID? { byStep[step]?.crashedQueue }
}
