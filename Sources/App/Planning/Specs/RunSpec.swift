import Program
package import CanonicalJSON
package import Environment
package import Harness
import Scenarios
package import Store

/// A run as a value: what to do, and on which system. A run stores it as spec.json.
package struct RunSpec: Hashable, Sendable, JSONRecord {

  @Boxed package var plan: TestPlan
  /// The plan of the control run without faults that comes first; nil for none.
  @Boxed package var control: TestPlan?
  @Boxed package var system: SystemSpec
  /// The digest of the plan that the same options give for seed 0. It tells an edited scenario from
  /// another seed; nil if the plan was not made from options.
  package var seedlessDigest: String?
  /// The scenario's `summary`, for reports; nil if the plan was not made from options.
  package var summary: String?

  package init(plan: TestPlan, control: TestPlan? = nil, system: SystemSpec) {
    self.plan = plan
    self.control = control
    self.system = system
  }

  package init(_ options: PlanOptions, withControl: Bool, system: SystemSpec) {
    self.init(
      plan: options.plan(),
      control: withControl && options.applications.isEmpty ? options.controlPlan() : nil,
      system: system)
    seedlessDigest = options.identifyingPlan.digest
    summary = options.scenario.summary
  }

  /// The plans in the order in which they run.
  package var plans: [TestPlan] { [control, plan].compactMap(\.self) }

  /// The contents of spec.json. It holds no credentials. A run with traces or failpoints has
  /// version 2, which a release without them refuses.
  package static let codec: JSONCodec<Self> = JSONCodec { spec in
    format(version: spec.system.tracesReplicas || spec.plan.schedule.hasFailpoints ? 2 : 1).write(
      spec)
  } read: { reader in
    try format(version: reader.value["version"] == 2 ? 2 : 1).read(reader)
  }

  private static func format(version: Int64) -> JSONCodec<Self> {
    .object(StoredFormat("stoat-spec", version: version)) { field in
      let system = try field("system", \.system, .record)
      var spec = try RunSpec(
        plan: field("plan", \.plan, .record),
        control: field("control", \.control, .optional(.record)), system: system)
      spec.seedlessDigest = try field("seedless_plan_digest", \.seedlessDigest, .optional(.string))
      spec.summary = try field("summary", \.summary, .optional(.string))
      return spec
    }
  }

  /// The spec of a stored run; nil if the run has no spec.json.
  package init?(in directory: RunDirectory) throws {
    guard Paths.isFile(directory.spec) else { return nil }
    let text = try Paths.text(of: directory.spec)
    do throws(JSONError) {
      try self.init(JSONReader(JSONValue(parsing: text), path: "spec"))
    } catch {
      throw PlanError(description: "\(directory.spec): \(error.description)")
    }
  }
}
