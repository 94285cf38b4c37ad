import Environment
import Execution
import Harness
import Judging
import Management
import Planning

/// What `--dry-run` prints about faults and behaviours.
enum FaultPreview {
  static func show(_ plans: [TestPlan], on system: SystemSpec) async throws {
    var lines: [String] = []
    for plan in plans {
      let bound =
        plan.tail != nil && plan.schedule.hasTriggers
        ? "up to " : plan.schedule.mayOutlast(plan.load) ? "at least " : ""
      lines.append("\(plan.name), seed \(plan.seed), \(bound)\(plan.load.written) of load:")
      for step in plan.schedule.steps {
        let time = (step.trigger.occasion == nil ? "at " : "by ") + step.trigger.latest.written
        let target = step.fault.target.map { " (\($0.words))" } ?? ""
        let means = system.disruption.map { "; uses " + $0.file.means(of: step.fault.kind) } ?? ""
        lines.append("  \(step.id)  \(time): \(step.fault.name)\(target)\(means)")
      }
      lines += plan.behaviourSentences.map { "  " + $0 }
      if system.disruption != nil {
        lines.append("  A partition ends by itself after \(plan.partitionLease.written) (LEASE).")
      }
    }
    if let disruption = system.disruption {
      lines += try await [""] + system.access(by: disruption).commandListing(disruption.survey)
    }
    for line in lines { Terminal.say(Readable.printable(line)) }
  }
}
