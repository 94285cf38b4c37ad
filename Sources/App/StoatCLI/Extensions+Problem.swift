import Environment
package import Harness
import Judging
import Workloads

extension Extensions {
  /// Words of the command line and of findings that are neither checkers nor guarantees.
  private static let reservedNames = ["general", "expectation", "verdict", "all"]

  /// Why they cannot be installed; nil if they can.
  package var problem: String? {
    if workloads.isEmpty, checkers.isEmpty { return nil }
    let builtIn =
      Guarantee.builtIn.map(\.rawValue) + CheckerSuite.builtIn.map { $0.name }
      + Self.reservedNames
    let measures = MeasureName.allCases.map(\.rawValue)
    return Self.problem(
      with: workloads.map { $0.name }, of: "workload",
      taken: WorkloadCatalogue.builtIn.map { $0.name })
      ?? Self.problem(with: checkers.map { $0.name }, of: "checker", taken: builtIn)
      ?? Self.problem(with: guarantees.map(\.rawValue), of: "guarantee", taken: builtIn + measures)
      ?? checkers.lazy.compactMap(problem(ofChecker:)).first ?? storageProblem
  }

  /// Why a run could not declare them.
  private var storageProblem: String? {
    if max(guarantees.count, workloads.count) > RunExtensions.maximumCount {
      return "a program may add at most \(RunExtensions.maximumCount) guarantees or workloads"
    }
    let limit = AddedGuarantee.maximumTextBytes
    for added in guarantees.compactMap(\.added) {
      let texts = [added.promise, added.violation, added.violations]
      guard texts.contains(where: { $0.utf8.count > limit }) else { continue }
      return "the added guarantee \(added.name) has a text of more than \(limit) bytes"
    }
    return nil
  }

  private func problem(ofChecker checker: any Checker.Type) -> String? {
    let own = checker.guarantees.map(\.rawValue)
    if own.isEmpty { return "the added checker \(checker.name) lists no guarantee" }
    guard guarantees.contains(where: { $0.rawValue == checker.name }), !own.contains(checker.name)
    else { return nil }
    return "the added checker \(checker.name) has the name of another checker's guarantee"
  }

  private static func problem(with names: [String], of kind: String, taken: [String]) -> String? {
    var taken = taken
    for name in names {
      guard AddedGuarantee.isValidName(name) else {
        return "the added \(kind) \"\(name)\" needs a name of \(AddedGuarantee.nameRule)"
      }
      // The command line ignores hyphens.
      if let other = WrittenName.find(name, among: taken) {
        return "the added \(kind) \(name) needs another name: \(other) is taken"
      }
      taken.append(name)
    }
    return nil
  }
}
