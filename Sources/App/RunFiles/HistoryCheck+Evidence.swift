import Applications
import CanonicalJSON
import Harness
import Program
import Planning
import Store

/// The evidence that a run keeps beside its history.
extension HistoryCheck {
  /// Nil unless the directory has the spec of this run.
  var spec: RunSpec? {
    guard let plan, let spec = try? RunSpec(in: directory), spec.plan.seed == plan.seed else {
      return nil
    }
    return spec
  }

  /// Whether the run traced its replicas.
  package var isTraced: Bool {
    spec?.system.tracesReplicas ?? (plan != nil && Paths.isDirectory(directory.traces))
  }

  /// A warning if a release before 0.4.0 ran an application in this directory. No check can make up
  /// for what such a run left out.
  package static func applicationWarning(about directory: String) -> String? {
    guard let text = try? Paths.text(of: "\(directory)/\(ApplicationRecord.path)"),
      case .integer(let version)? = (try? JSONValue(parsing: text))?["version"], version < 3
    else { return nil }
    return "Stoat 0.3.0 or earlier made this run, so a pass may be wrong: a program could survive "
      + "without meeting a fault. Repeat the run."
  }
}
