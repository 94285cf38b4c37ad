/// The pattern of a policy: a PCRE regular expression that is searched for in the bytes of a name.
///
/// Swift's `Regex` has no lookbehind, which policies use to exclude suffixes. This matcher follows
/// all positions at once instead of backtracking, so it has no backreferences or atomic groups.
struct PolicyPattern: Sendable {
  indirect enum Node: Sendable {
    case byte(Set<UInt8>)
    case sequence([Node])
    case alternatives([Node])
    case repeated(Node, least: Int, most: Int)
    case lookaround(Node, isBehind: Bool, isNegated: Bool)
    case start, end
  }

  private let root: Node

  init(_ text: String) throws(PatternParser.Problem) {
    var parser = PatternParser(text)
    root = try parser.pattern()
  }

  func matches(_ name: String) -> Bool {
    let bytes = Array(name.utf8)
    return !Self.ends(of: root, from: Array(0...bytes.count), in: bytes).isEmpty
  }

  /// The positions, ascending, at which a match of `node` that begins at one of `starts` can end.
  private static func ends(of node: Node, from starts: [Int], in name: [UInt8]) -> [Int] {
    guard !starts.isEmpty else { return [] }
    switch node {
    case .byte(let allowed):
      return starts.filter { $0 < name.count && allowed.contains(name[$0]) }.map { $0 + 1 }
    case .start: return starts.filter { $0 == 0 }
    case .end: return starts.filter { $0 == name.count }
    case .sequence(let parts): return parts.reduce(starts) { ends(of: $1, from: $0, in: name) }
    case .alternatives(let branches):
      return Set(branches.flatMap { ends(of: $0, from: starts, in: name) }).sorted()
    case .lookaround(let inner, let isBehind, let isNegated):
      if isBehind {
        let found = ends(of: inner, from: Array(0...name.count), in: name)
        return starts.filter { found.contains($0) != isNegated }
      }
      return starts.filter { ends(of: inner, from: [$0], in: name).isEmpty == isNegated }
    case .repeated(let inner, let least, let most):
      var current = starts
      // After more repetitions than the name has bytes, the positions no longer change.
      for _ in 0..<min(least, name.count + 1) { current = ends(of: inner, from: current, in: name) }
      var reached = current
      var count = least
      while count < most, !current.isEmpty {
        current = ends(of: inner, from: current, in: name).filter { !reached.contains($0) }
        reached += current
        count += 1
      }
      return reached.sorted()
    }
  }
}
