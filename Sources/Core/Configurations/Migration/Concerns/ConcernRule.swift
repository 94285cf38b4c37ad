import Environment
import Features
import Harness

/// A row of the table of concerns: a difference that a move or an upgrade makes, and its source.
package struct ConcernRule: Sendable {
  /// What a rule is about.
  enum Scope {
    /// Every classic queue, mirrored or not.
    case classic
    /// The classic queues with a blocker, and those without.
    case staying, moving
    /// The quorum queues that exist, with the queues that move or with those that stay.
    case quorum, unmoved
    /// What no export shows per queue: clients, and the upgrade.
    case installation
  }

  /// The versions of a migration.
  struct Route {
    let from: BrokerRelease
    let to: BrokerRelease

    /// The versions that an upgrade must pass through.
    var stops: [String] {
      to.upgradeStops(from: from).map {
        $0 == $0.series ? "\($0)" : "\($0) or a later \($0.series)"
      }
    }

    /// The version on which a move in place creates the quorum queues.
    var conversion: BrokerRelease {
      from >= .assumed || to < .assumed ? from : .assumed
    }
    var entersVersion4: Bool { from.has(.mirroredQueues) && !to.has(.mirroredQueues) }
  }

  /// A queue's effective settings today and as a quorum queue.
  struct Subject {
    let queue: DefinitionsFile.Queue
    let type: QueueSurvey.QueueType
    let before: QueueSettings
    let after: QueueSettings
    /// On the target version, if it keeps its type.
    let unmoved: QueueSettings
    /// The policy from which that of the quorum queue is derived.
    let basePolicy: QueueSettings
    let route: Route
  }

  /// The key of a concern, and a sentence that precedes the rule's text.
  struct Match {
    let key: String
    var lead = ""
  }

  enum Test: Sendable {
    case queue(@Sendable (Subject) -> [Match])
    case installation(@Sendable (Route) -> [Match])
    /// Whether it applies to the exchanges of a type.
    case exchangeType(@Sendable (String) -> Bool)
  }

  package let name: String
  package let severity: MigrationConcern.Severity
  let scope: Scope
  /// The target versions to which it applies.
  var releases = ReleaseRange.all
  package let text: String
  /// A file and function of rabbitmq-server, or a page of its documentation.
  package let source: String
  /// The function of Tests/Programs/concerns.py that shows it on RabbitMQ; nil if it was only read.
  package let demonstration: String?
  let test: Test

  /// Such as `from 4.0, before 4.3`.
  package var versions: String { releases.description }

  /// The concerns about a queue. Of several with one key, the first counts.
  static func concerns(about subject: Subject) -> [MigrationConcern] {
    guard subject.type != .stream else { return [] }
    var found = subject.type == .quorum ? [] : [subject.queue.exclusion?.concern].compactMap(\.self)
    for rule in all where rule.releases.contains(subject.route.to) {
      let isClassic = subject.type != .quorum
      let isBlocked = found.contains { $0.severity == .blocker }
      let isInScope =
        switch rule.scope {
        case .classic: isClassic
        case .staying: isBlocked
        case .moving: isClassic && !isBlocked
        case .quorum: !isBlocked
        case .unmoved: isBlocked || !isClassic
        case .installation: false
        }
      guard isInScope, case .queue(let test) = rule.test else { continue }
      let taken = Set(found.map(\.key))
      found += test(subject).filter { !taken.contains($0.key) }.map(rule.concern).uniqued()
    }
    guard subject.type != .quorum, !found.contains(where: { $0.severity == .blocker }) else {
      return found
    }
    for rule in all where rule.severity == .blocker && rule.appliesOnlyInPlace(on: subject.route) {
      guard case .queue(let test) = rule.test else { continue }
      found += test(subject).map { rule.concern($0, inPlaceOn: subject.route) }
    }
    return found
  }

  /// The concerns about the upgrade, and with `hasMoves` those about the clients of moved queues.
  static func concerns(about route: Route, hasMoves: Bool) -> [MigrationConcern] {
    all.filter { hasMoves || $0.scope == .installation }.flatMap { rule -> [MigrationConcern] in
      guard case .installation(let test) = rule.test else { return [] }
      if rule.releases.contains(route.to) { return test(route).map(rule.concern) }
      return rule.appliesOnlyInPlace(on: route)
        ? test(route).map { rule.concern($0, inPlaceOn: route) } : []
    }
  }

  /// The concerns that the upgrade raises about exchanges, one for each type.
  static func concerns(aboutExchanges exchanges: [DefinitionsFile.Item], on route: Route)
    -> [MigrationConcern]
  {
    let rules = all.filter { $0.releases.contains(route.to) && !$0.releases.contains(route.from) }
    return exchanges.grouped(by: { $0["type"]?.string }).flatMap { alike in
      rules.compactMap { rule -> MigrationConcern? in
        guard case .exchangeType(let applies) = rule.test, let type = alike[0]["type"]?.string,
          applies(type)
        else { return nil }
        let first = InstallationItem.name(of: alike[0].id.name, in: alike[0].vhost)
        let others = alike.count > 1 ? " and \(alike.count - 1) more" : ""
        return rule.concern(
          Match(key: type, lead: "This is the exchange type of \(first)\(others)."))
      }
    }
  }

  private func appliesOnlyInPlace(on route: Route) -> Bool {
    route.conversion < route.to && releases.contains(route.conversion)
      && !releases.contains(route.to)
  }

  private func concern(_ match: Match, inPlaceOn route: Route) -> MigrationConcern {
    MigrationConcern(
      severity: .note, key: match.key + "-in-place",
      text: "This applies if you convert queues on \(route.conversion), until the upgrade. " + text,
      source: source)
  }

  private func concern(_ match: Match) -> MigrationConcern {
    MigrationConcern(
      severity: severity, key: match.key, text: match.lead.isEmpty ? text : "\(match.lead) \(text)",
      source: source)
  }
}

extension ConcernRule.Test {
  static func queue(_ key: String, if holds: @escaping @Sendable (ConcernRule.Subject) -> Bool)
    -> Self
  {
    .queue { holds($0) ? [ConcernRule.Match(key: key)] : [] }
  }

  static func installation(
    _ key: String, if holds: @escaping @Sendable (ConcernRule.Route) -> Bool = { _ in true }
  ) -> Self {
    .installation { holds($0) ? [ConcernRule.Match(key: key)] : [] }
  }
}
