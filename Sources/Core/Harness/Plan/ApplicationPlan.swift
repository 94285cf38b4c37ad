package import CanonicalJSON
package import Operations

/// The user's own programs, which replace the workload of a plan.
///
/// They declare their own queues. Before the run, the plan has one template queue with the policy
/// and the claims for all of them; the stored plan.json has the queues that they declared.
package struct ApplicationPlan: Hashable, Sendable, JSONRecord {
  package static let templateName = "stoat.application"
  package static let mostPrograms = 16
  /// The fewest messages on which a pass may rest.
  package static let fewestMessages = 10
  /// What a recording can show about the broker.
  package static let guarantees: [Guarantee] = [
    .diskReclaimed, .atLeastOnce, .eventualDrain, .cleanLogs, .clusterRecovers,
  ]

  /// Shell commands.
  package let commands: [String]
  /// The type that their durable queues get.
  package let kind: QueueKind
  package var options = ApplicationOptions()
  package var definitions = ApplicationDefinitions()

  package init(commands: [String], kind: QueueKind) {
    self.commands = commands
    self.kind = kind
  }

  /// The earliest version that suffices is written, so that plans keep their digests.
  package static let codec: JSONCodec<Self> = JSONCodec { plan in
    let isPlain = plan == Self(commands: plan.commands, kind: plan.kind)
    return formats[isPlain ? 0 : plan.options.version - 1].write(plan)
  } read: { reader in
    let version = reader.value["version"]
    return try formats[version == 1 ? 0 : version == 2 ? 1 : version == 3 ? 2 : 3].read(reader)
  }

  private static let formats = [1, 2, 3, 4].map(format)

  private static func format(version: Int64) -> JSONCodec<Self> {
    .object(StoredFormat("stoat-application-plan", version: version), isStrict: true) { field in
      let commands = JSONCodec.list(.string).requiring("1 to \(mostPrograms) commands") {
        (1...mostPrograms).contains($0.count)
      }
      var plan = try Self(
        commands: field("commands", \.commands, commands), kind: field("kind", \.kind, .choice))
      if version == 1 { return plan }
      plan.options = try field("options", \.options, .record)
      plan.definitions = try field("definitions", \.definitions, .record)
      return plan
    }
  }
}

extension TestPlan {
  /// The plan as it was before an application declared its queues.
  package var asRequested: TestPlan {
    guard let application, var template = queues.first else { return self }
    (template.name, template.kind, template.options) = (
      ApplicationPlan.templateName, application.kind, QueueOptions()
    )
    template.requirements = Requirements(
      claimed: ApplicationPlan.guarantees.filter(template.requirements.concern))
    var plan = self
    plan.queues = [template]
    return plan
  }
}
