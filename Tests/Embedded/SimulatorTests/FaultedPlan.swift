import Environment
import Harness
import Operations

@testable import Planning

extension PlanOptions {
  /// A plan with these faults, each at so many seconds, and the default requirements under faults.
  func faultedPlan(_ faults: [(second: Int, fault: Fault)], seconds: Int) -> TestPlan {
    let steps = faults.enumerated().map { index, step in
      FaultStep(id: FaultID(UInt32(index)), at: .seconds(step.second), fault: step.fault)
    }
    return plan(
      name: "faulted", faults: FaultSchedule(name: "faulted", steps: steps), load: .seconds(seconds)
    )
  }
}
