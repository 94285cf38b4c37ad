import CScripts
package import Environment
package import Harness
import Hosts
package import Operations
package import SystemControl

extension RabbitMQSystem: Storms {
  /// A node compiles Stoat's modules and three of Ra's.
  private static let loadTimeout = Duration.seconds(120)
  private static let answerTimeout = Duration.seconds(30)

  package func prepareStorms(on node: NodeID) async throws(SystemFailure)
    -> [(name: String, Duration)]
  {
    guard tracesReplicas else {
      throw SystemFailure(.rejected, "a storm needs the traces of the replicas: add --trace")
    }
    let isLoaded = "[$1 || is_pid(whereis(stoat_storm))]"
    if try await ask(isLoaded, on: node).isEmpty { try await loadStorm(into: node) }
    return try await ask("stoat_storm_replica:timers()", on: node).compactMap { line in
      let words = line.fields(separatedBy: " ")
      return words.last.flatMap { Int($0) }.map { (words[0], .milliseconds($0)) }
    }
  }

  package func adopt(_ queues: [String], avoiding bugs: [StormBug], on node: NodeID)
    async throws(SystemFailure) -> [Int]
  {
    let names = queues.map(\.erlangBinary).joined(separator: ",")
    let avoided = bugs.map { "'\($0.rawValue)'" }.joined(separator: ",")
    let resources = "[\(QualifiedName.resource("Name")) || Name <- [\(names)]]"
    return try await ask("stoat_storm:adopt(\(resources), [\(avoided)])", on: node)
      .compactMap { Int($0) }
  }

  package func startStorm(seed: UInt64, for length: Duration, on node: NodeID)
    async throws(SystemFailure)
  {
    let milliseconds = length.nanoseconds / 1_000_000
    guard try await ask("stoat_storm:start(\(seed), \(milliseconds))", on: node).isEmpty else {
      throw SystemFailure(.failed, "an earlier storm is still in force on \(node)")
    }
  }

  package func collectStorm(within remaining: Duration, on node: NodeID)
    async throws(SystemFailure) -> [StormReport]
  {
    let lines = try await ask(
      "stoat_storm:collect()", on: node, timeout: remaining + Self.answerTimeout)
    return try lines.map { (line) throws(SystemFailure) in
      guard let report = report(from: line.fields(separatedBy: " ")) else {
        throw SystemFailure(.failed, "\(node) reported an unknown fault: \(line.prefix(80))")
      }
      return report
    }
  }

  private func report(from words: [String]) -> StormReport? {
    guard words.count > 4, let queue = Int(words[0]), let kind = StormFault.Kind(atom: words[1]),
      let start = Int(words[2]), let length = Int(words[3])
    else { return nil }
    let reached = words[4...].compactMap { host in nodes.first { "\($0)" == host } }
    guard reached.count == words.count - 4 else { return nil }
    return StormReport(
      queue: queue, kind: kind, nodes: reached, start: .milliseconds(start),
      length: .milliseconds(length))
  }

  private func loadStorm(into node: NodeID) async throws(SystemFailure) {
    let host = hosts[layout.places.sitePlace(of: node)].place.host
    for module in NodeModule.storm {
      let path = "\(layout.places.configDirectory(of: node))/\(module.fileName)"
      try await host.write(module.source, to: path, mode: 0o600)
    }
    let loading = NodeModule.storm.map(\.loading).joined(separator: ", ")
    let missing = try await ask(
      "\(loading), stoat_storm:prepare()", on: node, timeout: Self.loadTimeout)
    guard missing.isEmpty else {
      throw SystemFailure(
        .rejected,
        "the storm's hooks do not match \(call.title(of: node)), which lacks "
          + missing.joined(separator: ", ") + "; use another version, or remove the storm")
    }
  }

  /// The expression gives an iolist.
  private func ask(_ expression: String, on node: NodeID, timeout: Duration = answerTimeout)
    async throws(SystemFailure) -> [String]
  {
    try await call.lines(
      "iolist_to_binary(begin \(expression) end)", on: node, asking: "the storm", timeout: timeout)
  }
}

extension NodeModule {
  /// The modules of the folder Assets/Storm.
  fileprivate static let storm = String(cString: stoat_storm_modules())
    .split(separator: "-module(").map { text in
      NodeModule(name: String(text.prefix { $0 != ")" }), source: "-module(" + text)
    }
}
