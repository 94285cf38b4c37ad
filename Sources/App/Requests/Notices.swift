package import Harness
import Locks
package import Planning

/// Passes on what the user should know before a run, each fact about a plan only once.
package final class Notices: Sendable {
  /// Shows one message, however often it has been shown.
  package let show: @Sendable (String) -> Void
  private let known = Lock(PlanNotices())

  package init(show: @escaping @Sendable (String) -> Void) { self.show = show }

  package func warn(_ warnings: [String]) {
    known.withLock { $0.add(warnings: warnings) }.forEach(show)
  }

  /// The settings that a plan leaves out, and the losses and duplicates that it allows.
  package func note(_ plan: TestPlan) { known.withLock { $0.add(plan) }.forEach(show) }

  /// What is surprising about the effect of the user's configuration files.
  package func noteConfiguration(of options: PlanOptions) {
    warn(options.configurationWarnings)
    if let notice = known.withLock({ $0.addNetTick(of: options) }) { show(notice) }
    if let notice = known.withLock({ $0.addMirroring(of: options) }) { show(notice) }
  }
}
