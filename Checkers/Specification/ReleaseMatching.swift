/// Assigns messages to releases, within their capacities: a maximum bipartite matching.
struct ReleaseMatching {
  private var free: [Int]
  /// By release: for each message that it has, the releases that could have it.
  private var assigned: [[[Int]]]
  /// The releases from which no chain of moves leads to a free one. That never changes again.
  private var isExhausted: [Bool]

  init(capacities: [Int]) {
    free = capacities
    assigned = capacities.map { _ in [] }
    isExhausted = capacities.map { _ in false }
  }

  /// Assigns one more message to one of `candidates`, moving others if necessary. Returns false if
  /// there is no room for it.
  mutating func assign(toOneOf candidates: [Int]) -> Bool {
    if let release = candidates.first(where: { free[$0] > 0 }) {
      free[release] -= 1
      assigned[release].append(candidates)
      return true
    }
    var visited = candidates.filter { !isExhausted[$0] }
    var seen = Set(visited)
    var origins: [Int: (release: Int, message: Int)] = [:]
    var next = 0
    while next < visited.count, free[visited[next]] == 0 {
      let release = visited[next]
      for (message, others) in assigned[release].enumerated() {
        for other in others where !isExhausted[other] && seen.insert(other).inserted {
          origins[other] = (release, message)
          visited.append(other)
        }
      }
      next += 1
    }
    guard next < visited.count else {
      for release in visited { isExhausted[release] = true }
      return false
    }
    var target = visited[next]
    free[target] -= 1
    while let origin = origins[target] {
      let moved = assigned[origin.release].remove(at: origin.message)
      assigned[target].append(moved)
      target = origin.release
    }
    assigned[target].append(candidates)
    return true
  }
}
