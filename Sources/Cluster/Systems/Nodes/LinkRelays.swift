import Environment
import Harness
import Hosts
import Locks
package import Relays
package import SystemControl

/// The relays of a run: each carries the links that begin on its host, those of clients on the
/// controller's.
///
/// Bytes from n1 to n2 travel over connections that n1 began, and back over those that n2 began. So
/// what is done to one direction is told to the relays of both, at the same time, and what they say
/// about it is put together.
package struct LinkRelays: Sendable {
  /// A relay and its links.
  package struct Part: Sendable {
    /// The relay.
    package var relay: HostRelay
    /// What it carries.
    package var topology: NetworkTopology
  }

  /// The relays, each with its links.
  package let parts: [Part]
  private let clock: any RunClock
  /// How far apart they did what they were told.
  let spread = CommandSpread()

  /// Relays that are not started yet.
  package init(_ parts: [Part], clock: any RunClock) {
    self.parts = parts
    self.clock = clock
  }

  /// The longest time between the first and the last relay's answer to one and the same change: a
  /// fault began, or ended, so much earlier on one host than on another. Nil while none concerned
  /// several relays.
  package var widestSpread: Duration? { spread.widest }

  /// Changes these directions at one moment.
  func change(
    _ directions: [Direction],
    _ body: @escaping @Sendable (RelayControl, [Direction]) async throws(RelayError) -> Void
  ) async throws(SystemFailure) {
    let told = try told(directions)
    _ = try await ask(told.map(\.part), notes: true) { (control, place) async throws(RelayError) in
      try await body(control, told[place].directions)
    }
  }

  /// What all relays together say about each of these directions; with `isChange` the question also
  /// changes them.
  func evidence(
    _ directions: [Direction], isChange: Bool = false,
    _ body:
      @escaping @Sendable (RelayControl, [Direction]) async throws(RelayError)
      -> [FlowEvidence]
  ) async throws(SystemFailure) -> [FlowEvidence] {
    let told = try told(directions)
    let answers = try await ask(
      told.map(\.part), notes: isChange
    ) { (control, place) async throws(RelayError) in
      try await body(control, told[place].directions)
    }
    return directions.map { direction in
      var initiators: [FlowEvidence] = []
      var others: [FlowEvidence] = []
      for (told, answer) in zip(told, answers) {
        guard let found = answer.first(where: { $0.direction == direction }) else { continue }
        let begins = told.part.topology.links.contains { $0.direction == direction }
        if begins { initiators.append(found) } else { others.append(found) }
      }
      return FlowEvidence(direction, initiators: initiators, others: others)
    }
  }

  /// Tells all relays with links of this end, at one moment.
  func change(
    around end: String,
    _ body: @escaping @Sendable (RelayControl) async throws(RelayError) -> Void
  ) async throws(SystemFailure) {
    let touched = parts.filter { $0.topology.touches(end) }
    _ = try await ask(touched, notes: true) { (control, _) async throws(RelayError) in
      try await body(control)
    }
  }

  /// Asks all relays; the answers in their order.
  func ask<Value: Sendable>(
    _ body: @escaping @Sendable (RelayControl, Part) async throws(RelayError) -> Value
  ) async throws(SystemFailure) -> [Value] {
    try await ask(parts, notes: false) { [parts] (control, place) async throws(RelayError) in
      try await body(control, parts[place])
    }
  }

  /// The relays that carry some of these directions, each with those that it carries.
  private func told(
    _ directions: [Direction]
  ) throws(SystemFailure) -> [(part: Part, directions: [Direction])] {
    for way in directions where !parts.contains(where: { $0.topology.joins(way) }) {
      throw SystemFailure(.failed, "no TCP proxy has a link between \(way.from) and \(way.to)")
    }
    return parts.map { part in (part, directions.filter { part.topology.joins($0) }) }
      .filter { !$0.1.isEmpty }
  }

  /// Asks some relays at the same time. If one does not do what it is told, the failure names it
  /// and says whether others did.
  private func ask<Value: Sendable>(
    _ parts: [Part], notes: Bool,
    _ body: @escaping @Sendable (RelayControl, Int) async throws(RelayError) -> Value
  ) async throws(SystemFailure) -> [Value] {
    let clock = clock
    let results = await atOnce(Array(parts.indices)) { (place) async throws(SystemFailure) in
      let relay = parts[place].relay
      do throws(RelayError) {
        return (value: try await body(relay.control, place), at: clock.now())
      } catch {
        throw SystemFailure(error, of: relay)
      }
    }
    let answers = results.compactMap { try? $0.get() }
    let failures = results.compactMap(\.error)
    if let first = failures.first {
      let rest = "; \(answers.count) of \(results.count) TCP proxies applied the command"
      throw SystemFailure(
        first.kind,
        failures.map(\.description).joined(separator: "; ")
          + (notes && results.count > 1 ? rest : ""))
    }
    if notes { spread.note(answers.map(\.at)) }
    return answers.map(\.value)
  }
}

/// How far apart several hosts did what they were told at the same time.
final class CommandSpread: Sendable {
  private let state = Lock<Duration?>(nil)

  var widest: Duration? { state.withLock { $0 } }

  /// Takes note of when each relay had answered.
  func note(_ moments: [Instant]) {
    guard moments.count > 1, let first = moments.min(), let last = moments.max() else { return }
    state.withLock { $0 = max($0 ?? .zero, last - first) }
  }
}
