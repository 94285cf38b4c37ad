package import CanonicalJSON

/// The added guarantees and workloads that a plan.json or results.json names: its `extensions` key.
/// With it, a program that lacks them can tell them from a corrupt name.
package struct RunExtensions: Hashable, Sendable {
  /// The most guarantees, and the most workloads.
  package static let maximumCount = 256
  static let key = "extensions"
  private static let version = 1

  private var definitions: [AddedGuarantee]
  package private(set) var workloads: [String]

  /// Declares the added ones among `guarantees`, and `workloads`, each once and sorted by name.
  package init(guarantees: [Guarantee] = [], workloads: [String] = []) {
    definitions = Guarantee.sortedAdded(among: guarantees).compactMap(\.added)
    var distinct: [String] = []
    for name in workloads where !distinct.contains(name) { distinct.append(name) }
    self.workloads = distinct.sorted()
  }

  /// The declared guarantees. This program's own definition of a name takes precedence.
  package var guarantees: [Guarantee] {
    definitions.map { Guarantee(rawValue: $0.name) ?? Guarantee($0) }
  }

  /// The guarantee that `reader` names; throws if it is neither known nor declared.
  package func guarantee(_ reader: JSONReader) throws(JSONError) -> Guarantee {
    guard case .string(let name) = reader.value,
      let definition = definitions.first(where: { $0.name == name })
    else { return try reader.choice(of: Guarantee.self) }
    return Guarantee(rawValue: name) ?? Guarantee(definition)
  }

  /// The key with its value, or nothing if nothing is declared.
  package var members: [JSONMember] {
    var inner: [JSONMember] = []
    if !definitions.isEmpty {
      inner.append(JSONMember("guarantees", .array(definitions.map(\.json))))
    }
    if !workloads.isEmpty {
      inner.append(JSONMember("workloads", .array(workloads.map { JSONValue.string($0) })))
    }
    if inner.isEmpty { return [] }
    inner.insert(JSONMember("version", .integer(Int64(Self.version))), at: 0)
    return [JSONMember(Self.key, .object(inner))]
  }

  /// What a document declares; nothing if it lacks the key.
  package init(declaredIn document: JSONReader) throws(JSONError) {
    self.init()
    guard let reader = try document.optional(Self.key) else { return }
    let version = try reader.member("version")
    guard version.value == .integer(Int64(Self.version)) else {
      throw version.mismatch(expected: "\(Self.version), the only supported version")
    }
    try reader.rejectUnknownMembers(allowed: ["version", "guarantees", "workloads"])
    for item in try Self.items("guarantees", of: reader) {
      try item.rejectUnknownMembers(allowed: ["name", "promise", "violation", "violations"])
      let definition = try AddedGuarantee(
        name: Self.name(item.member("name"), taken: definitions.map(\.name)),
        promise: Self.text(item.member("promise")), violation: Self.text(item.member("violation")),
        violations: Self.text(item.member("violations")))
      definitions.append(definition)
    }
    for item in try Self.items("workloads", of: reader) {
      let name = try Self.name(item, taken: workloads)
      workloads.append(name)
    }
  }

  private static func items(_ key: String, of reader: JSONReader) throws(JSONError) -> [JSONReader]
  {
    guard let list = try reader.optional(key) else { return [] }
    let items = try list.array()
    guard items.count <= maximumCount else {
      throw list.mismatch(expected: "at most \(maximumCount)")
    }
    return items
  }

  private static func name(_ reader: JSONReader, taken: [String]) throws(JSONError) -> String {
    let name = try reader.string()
    guard AddedGuarantee.isValidName(name) else {
      throw reader.mismatch(expected: "a name of \(AddedGuarantee.nameRule)")
    }
    guard !taken.contains(name) else { throw reader.mismatch(expected: "each name only once") }
    return name
  }

  private static func text(_ reader: JSONReader) throws(JSONError) -> String {
    let text = try reader.string()
    guard text.utf8.count <= AddedGuarantee.maximumTextBytes else {
      throw reader.mismatch(expected: "at most \(AddedGuarantee.maximumTextBytes) bytes")
    }
    return text
  }
}

extension AddedGuarantee {
  fileprivate var json: JSONValue {
    [
      "name": .string(name), "promise": .string(promise), "violation": .string(violation),
      "violations": .string(violations),
    ]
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
