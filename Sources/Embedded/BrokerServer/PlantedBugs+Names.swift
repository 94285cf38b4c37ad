package import Broker
import Environment

extension PlantedBugs {
  /// The names of all that there are.
  package static var allNames: [String] { named.map(\.name) }

  /// The names of those in the set.
  package var names: [String] { Self.named.filter { contains($0.bug) }.map(\.name) }

  /// The one with this name, in any letter case.
  package init?(named name: String) {
    let canonical = WrittenName.find(name, among: Self.allNames)
    guard let found = Self.named.first(where: { $0.name == canonical }) else { return nil }
    self = found.bug
  }
}
