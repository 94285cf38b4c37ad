package import CanonicalJSON

/// The added guarantees and workloads that a plan.json or results.json names: its `extensions` key.
/// With it, a program that lacks them can tell them from a corrupt name.
package struct RunExtensions: Hashable, Sendable, JSONRecord {
  /// The most guarantees, and the most workloads.
  package static let maximumCount = 256
  package static let key = "extensions"
  private static let version = 1

  private var definitions: [AddedGuarantee]
  package private(set) var workloads: [String]

  /// Declares the added ones among `guarantees`, and `workloads`, each once and sorted by name.
  package init(guarantees: [Guarantee] = [], workloads: [String] = []) {
    definitions = Guarantee.sortedAdded(among: guarantees).compactMap(\.added)
    self.workloads = Set(workloads).sorted()
  }

  /// The declared guarantees. This program's own definition of a name takes precedence.
  package var guarantees: [Guarantee] {
    definitions.map { Guarantee(rawValue: $0.name) ?? Guarantee($0) }
  }

  /// A guarantee's name, which must be known or declared.
  package var guarantee: JSONCodec<Guarantee> {
    JSONCodec(write: { .string($0.rawValue) }) { reader in
      try guarantees.first { reader.value == .string($0.rawValue) } ?? reader.choice()
    }
  }

  /// What a document declares; nothing if it lacks the key.
  package init(declaredIn document: JSONReader?) throws(JSONError) {
    self = try document?.optional(Self.key).map(Self.codec.read) ?? RunExtensions()
  }

  package static let codec = JSONCodec<Self>.object(isStrict: true) { field in
    let stated = try field("version", { _ in version }, .integer())
    try field.require(
      stated == version, "version", expected: "\(version), the only supported version")
    var all = RunExtensions()
    all.definitions = try field("guarantees", \.definitions, .list(definition), omitting: [])
    all.workloads = try field("workloads", \.workloads, .list(name), omitting: [])
    for (key, names) in [("guarantees", all.definitions.map(\.name)), ("workloads", all.workloads)]
    {
      try field.require(names.count <= maximumCount, key, expected: "at most \(maximumCount)")
      try field.require(Set(names).count == names.count, key, expected: "each name only once")
    }
    return all
  }

  private static let name = JSONCodec.string.requiring(
    "a name of \(AddedGuarantee.nameRule)", AddedGuarantee.isValidName)

  private static let definition = JSONCodec<AddedGuarantee>.object(isStrict: true) { field in
    let limit = AddedGuarantee.maximumTextBytes
    let text = JSONCodec.string.requiring("at most \(limit) bytes") { $0.utf8.count <= limit }
    return try AddedGuarantee(
      name: field("name", \.name, name), promise: field("promise", \.promise, text),
      violation: field("violation", \.violation, text),
      violations: field("violations", \.violations, text))
  }
}

extension TestPlan {
  /// What its plan.json declares.
  package var extensions: RunExtensions { storedExtensions ?? usedExtensions }

  /// The added guarantees that its queues require or claim.
  package var addedGuarantees: [Guarantee] {
    Guarantee.sortedAdded(among: queues.flatMap { $0.required + $0.claimed })
  }

  /// What this program declares for the plan.
  var usedExtensions: RunExtensions {
    let used: [String] = [workload.name] + groups.map(\.workload.name)
    let added: [String] = Extensions.installed.workloads.map { $0.name }
    return RunExtensions(guarantees: addedGuarantees, workloads: added.filter { used.contains($0) })
  }
}
