package import Environment

/// What is wrong with the hosts of an inventory, with each cause stated once.
package struct HostProblems: Sendable {
  private var problems: [(host: String, failure: SystemFailure)] = []

  package init() {}

  package var isEmpty: Bool { problems.isEmpty }

  /// Without the hosts that another run holds.
  package var excludingBusy: HostProblems {
    var rest = self
    rest.problems.removeAll { $0.failure.kind == .addressInUse }
    return rest
  }

  package mutating func add(_ failure: SystemFailure, of host: String) {
    var failure = failure
    let text = failure.description.removingBytePrefix("host \(host): ") ?? failure.description
    failure.description = text.replacing(" [\(host)]", with: "").replacing(
      " on \(host):", with: ":")
    problems.append((host, failure))
  }

  /// Such as `hosts mq1, mq2: another run is using the same directory`.
  package var lines: [String] {
    problems.grouped(by: Self.cause).map { group in
      let same = group.sorted { $0.host < $1.host }
      let (host, text) = (same[0].host, same[0].failure.description)
      if same.count == 1 { return "host \(host): \(text)" }
      let example = same.allSatisfy { $0.failure.description == text } ? "" : ", such as \(host)"
      return "hosts \(same.map(\.host).joined(separator: ", "))\(example): \(text)"
    }
  }

  /// Throws all of them as one failure, which is temporary if each is.
  package func check() throws(SystemFailure) {
    guard let first = problems.first else { return }
    throw SystemFailure(
      first.failure.kind, lines.joined(separator: "\n"),
      isTemporary: problems.allSatisfy(\.failure.mayEndByItself))
  }

  /// Outages differ only in names and addresses. The details of other problems matter, such as the
  /// fingerprint of an unknown host key.
  private static func cause(of problem: (host: String, failure: SystemFailure)) -> String {
    let words = problem.failure.description.split(separator: " ").filter { word in
      let isName = word == problem.host || word.dropLast() == problem.host
      return !isName && !(problem.failure.mayEndByItself && word.contains(where: \.isNumber))
    }
    return words.joined(separator: " ")
  }
}

extension SystemFailure {
  /// Whether it makes sense to wait for the host.
  var mayEndByItself: Bool { isTemporary || kind != .unavailable }
}
