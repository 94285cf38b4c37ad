import CanonicalJSON

/// Where two JSON documents differ, each place by its way from the top.
struct JSONDifference: Hashable {
  /// `run.queues[mirrored].measures[lost].count`.
  var place: String
  /// What stands there in the first and in the second document; nil for nothing.
  var first: JSONValue?
  var second: JSONValue?

  /// All differences, in the order of the first document.
  static func all(
    _ first: JSONValue?, _ second: JSONValue?, at place: String = ""
  ) -> [JSONDifference] {
    if first == second { return [] }
    switch (first, second) {
    case (.object(let one), .object(let other)):
      let names = one.map(\.name) + other.map(\.name).filter { first?[$0] == nil }
      return names.flatMap { name in
        all(first?[name], second?[name], at: place.isEmpty ? name : "\(place).\(name)")
      }
    case (.array(let one), .array(let other)):
      return (0..<max(one.count, other.count)).flatMap { index in
        let left: JSONValue? = index < one.count ? one[index] : nil
        let right: JSONValue? = index < other.count ? other[index] : nil
        return all(left, right, at: "\(place)[\((left ?? right)?.ownName ?? "\(index)")]")
      }
    default: return [JSONDifference(place: place, first: first, second: second)]
    }
  }

  /// A value in a few words.
  static func words(_ value: JSONValue?) -> String {
    guard let value else { return "nothing" }
    let text = value.text()
    return text.count <= 80 ? text : text.prefix(77) + "…"
  }
}

extension JSONValue {
  /// What an element of a list is called, where it has a name of its own.
  fileprivate var ownName: String? {
    for key in ["name", "guarantee", "term"] {
      if case .string(let name) = self[key] { return name }
    }
    return nil
  }
}
