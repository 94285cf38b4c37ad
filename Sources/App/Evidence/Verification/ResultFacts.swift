import CanonicalJSON
import Judging

/// The counts, times, verdicts and enumerated values of a results.json, by their place in it.
///
/// Prose is left out, because releases reword it, and so is what only the run itself could know.
/// A missing key, `null` and an empty list are the same.
struct ResultFacts {
  /// A place with different values; nil stands for none.
  struct Difference: Hashable {
    /// For example `run.queues[orders].measures[lost]`.
    var place: String
    var recorded: String?
    var computed: String?
  }

  /// The keys of a run that follow from its plan and history.
  private static let runKeys = [
    "verdict", "seed", "plan_digest", "history_sha256", "cluster", "schedule", "queues", "phases",
    "faults", "traffic", "broker_events", "omitted_broker_events", "application", "effects",
    "mirror_failures",
  ]
  /// Releases stored a witness's `symptom` and an event's `violation` as part of their text.
  private static let proseKeys: Set<String> = [
    "text", "reason", "detail", "target", "occasion", "symptom", "violation",
  ]
  /// For lists whose order does not matter: the key that identifies an element.
  private static let identifiers = [
    "queues": "name", "measures": "name", "findings": "guarantee", "exercises": "kind",
  ]

  private var places: [String] = []
  private var values: [String: String] = [:]

  init(_ result: CompareResult) {
    self.init(document: ResultsFile.value(result))
  }

  init(document: JSONValue) {
    add(document["verdict"], at: "verdict")
    add(document["expectation"]?["met"], at: "expectation.met")
    for term in Self.elements(of: document["expectation"]?["terms"]) {
      add(term["met"], at: "expectation.terms[\(Self.text(term["term"]))].met")
    }
    for name in ["run", "control"] {
      guard let run = document[name], run != JSONValue.null else { continue }
      for key in Self.runKeys { add(run[key], at: "\(name).\(key)", key: key) }
      let system = [run["system"]?["name"], run["system"]?["version"]].map(Self.text)
      set("\(name).system", to: system.joined(separator: " "))
      let warnings = Self.elements(of: run["warnings"]).map { Self.text($0["kind"]) }
      for kind in Set(warnings).sorted() { set("\(name).warnings[\(kind)]", to: "present") }
    }
  }

  /// Where these recorded facts differ from computed ones, in the order of the document.
  func differences(from computed: ResultFacts) -> [Difference] {
    let all = places + computed.places.filter { values[$0] == nil }
    return all.filter { values[$0] != computed.values[$0] }.map { place in
      Difference(place: place, recorded: values[place], computed: computed.values[place])
    }
  }

  private mutating func add(_ value: JSONValue?, at place: String, key: String = "") {
    guard let value else { return }
    switch value {
    case .null: break
    case .bool, .integer, .string: set(place, to: Self.text(value))
    case .object(let members):
      for member in members where !Self.proseKeys.contains(member.name) {
        // Unquoted, a key such as `measures[lost]` could stand in for a deleted value.
        let isPath = member.name.utf8.contains { ".[".utf8.contains($0) }
        let name = isPath ? "\"\(member.name)\"" : member.name
        add(member.value, at: "\(place).\(name)", key: member.name)
      }
    case .array(let elements):
      for (index, element) in elements.enumerated() {
        add(element: element, index: index, at: place, key: key)
      }
    }
  }

  private mutating func add(element: JSONValue, index: Int, at place: String, key: String) {
    guard case .object(let members) = element else { return set(place, to: Self.text(element)) }
    guard let identifier = Self.identifiers[key], let name = element[identifier] else {
      return add(element, at: "\(place)[\(index)]")
    }
    let inner = "\(place)[\(Self.text(name))]"
    let others = members.filter { $0.name != identifier }
    guard key == "measures" else { return add(JSONValue.object(others), at: inner) }
    for member in others {
      switch member.name {
      case "count": set(inner, to: Self.text(member.value))
      case "duration_ns": set(inner, to: "\(Self.text(member.value)) ns")
      default: set(inner, to: member.name)
      }
    }
  }

  /// A second value for a place is appended, so that a duplicate cannot hide behind the first.
  private mutating func set(_ place: String, to value: String) {
    if value.isEmpty { return }
    if let first = values[place] {
      values[place] = "\(first), \(value)"
    } else {
      places.append(place)
      values[place] = value
    }
  }

  private static func elements(of value: JSONValue?) -> [JSONValue] {
    guard case .array(let elements)? = value else { return [] }
    return elements
  }

  private static func text(_ value: JSONValue?) -> String {
    if case .string(let text)? = value { return text }
    return value?.text() ?? ""
  }
}
