import Environment

/// Patterns of host names as in ~/.ssh/config: `*`, `?`, and `!` before what is left out.
enum HostPattern {
  /// Whether one of `patterns` matches and none with `!` does.
  static func matches(_ name: String, _ patterns: [String]) -> Bool {
    let name = Array(name.lowercased().utf8)
    var isIncluded = false
    for pattern in patterns {
      let negated = pattern.removingBytePrefix("!")
      let text = Array((negated ?? pattern).lowercased().utf8)
      guard matches(name, text) else { continue }
      if negated != nil { return false }
      isIncluded = true
    }
    return isIncluded
  }

  /// Goes back to the last `*` only, so that a pattern takes its length times the name's at most.
  private static func matches(_ name: [UInt8], _ pattern: [UInt8]) -> Bool {
    var (place, next) = (0, 0)
    var star: (pattern: Int, name: Int)?
    while place < name.count {
      if next < pattern.count, pattern[next] == UInt8(ascii: "*") {
        star = (next, place)
        next += 1
      } else if next < pattern.count,
        pattern[next] == name[place] || pattern[next] == UInt8(ascii: "?")
      {
        place += 1
        next += 1
      } else if let last = star {
        star = (last.pattern, last.name + 1)
        (next, place) = (last.pattern + 1, last.name + 1)
      } else {
        return false
      }
    }
    return pattern[next...].allSatisfy { $0 == UInt8(ascii: "*") }
  }
}
