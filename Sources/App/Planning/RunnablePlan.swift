import Program
import CanonicalJSON
import Environment
package import Harness
import Judging
import Workloads

extension TestPlan {
  /// The plan that `text`, of the file `file`, holds, if it can be run: its workload is there and
  /// takes its parameters.
  ///
  /// An error names the line, or the field with its value.
  package init(running text: String, file: String) throws(PlanError) {
    do throws(JSONError) {
      try self.init(parsing: text)
    } catch {
      if error.isMissingKey, case .field(let path, _, _) = error {
        throw PlanError(description: "\(file): \(path): missing required key")
      }
      throw PlanError(description: "\(file): \(error.description)")
    }
    let missing = missingExtensions
    guard missing.isEmpty else {
      throw PlanError(
        description: "\(file): this program lacks \(Readable.list(missing)); "
          + ForeignGuarantees.advice, lacksExtensions: true)
    }
    // The new run declares what this program adds.
    storedExtensions = nil
    if let problem = fitWorkload() { throw PlanError(description: "\(file): \(problem)") }
    for (index, group) in groups.enumerated() {
      var alone = narrowed(to: group)
      if let problem = alone.fitWorkload() {
        throw PlanError(description: "\(file): plan.groups[\(index)]\(problem.dropFirst(4))")
      }
      groups[index].workload = alone.workload
    }
  }

  /// The declared workloads and guarantees that the plan uses and this program does not have.
  private var missingExtensions: [String] {
    let used = allGroups.map(\.workload.name)
    let workloads = extensions.workloads.filter {
      used.contains($0) && WorkloadCatalogue.named($0) == nil
    }
    let guarantees = addedGuarantees.filter(\.isForeign)
    return workloads.map { "the workload \($0)" }
      + guarantees.map { "the checker of \($0.rawValue)" }
  }

  /// Gives the workload what it has got since the plan was made; says what is wrong with the rest.
  private mutating func fitWorkload() -> String? {
    let names = WorkloadCatalogue.all.map { $0.name }
    guard let type = WorkloadCatalogue.named(workload.name) else {
      return "plan.workload.name: found \"\(workload.name)\", expected one of "
        + names.joined(separator: ", ")
        + NearestName.suggestion(for: workload.name, among: names)
    }
    if generatorVersion < SeededGenerator.version { addNewParameters(of: type) }
    let given = workload.settings.entries
    let expected = parameters(of: type)
    guard given.map(\.name) == expected.map(\.name) else {
      return "plan.workload.parameters: found \(given.map(\.name)), expected "
        + "\(expected.map(\.name))"
    }
    for (entry, parameter) in zip(given, expected)
    where !parameter.range.contains(entry.value) {
      return "plan.workload.parameters.\(entry.name): found \(entry.value), expected "
        + "\(parameter.range.lowerBound) to \(parameter.range.upperBound)"
    }
    return nil
  }

  /// The workload's parameters, without those that the plan may omit and does.
  private func parameters(of type: any Workload.Type) -> [WorkloadParameter] {
    let names = workload.settings.entries.map(\.name)
    return type.parameters.filter { !$0.isOmittedAtDefault || names.contains($0.name) }
  }

  /// Parameters that an older version did not have yet: their defaults do what it did.
  private mutating func addNewParameters(of type: any Workload.Type) {
    let given = workload.settings.entries
    workload.settings.entries =
      parameters(of: type).map { parameter in
        given.first { $0.name == parameter.name }
          ?? WorkloadSettings.Entry(parameter.name, parameter.defaultValue)
      } + given.filter { entry in !type.parameters.contains { $0.name == entry.name } }
  }
}

/// A plan that cannot be run, or not used with the history beside it.
package struct PlanError: ExitStatusError, CustomStringConvertible {
  /// It names the file.
  package let description: String
  package let exitStatus: Int32

  /// With `lacksExtensions` the plan is intact, but needs a workload or checker of another program.
  package init(description: String, lacksExtensions: Bool = false) {
    self.description = description
    exitStatus = lacksExtensions ? ExitStatus.unavailable : ExitStatus.corrupt
  }
}
