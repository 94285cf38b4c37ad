import Environment
import Configurations
import Harness
import Judging

/// The groups of an installation's queues, those that need work first.
struct SurveySections {
  /// Per section; the JSON has all.
  private static let mostGroups = 40

  let survey: QueueSurvey

  var summary: String {
    let counts: [(QueueSurvey.Readiness, String)] = [
      (.unchanged, "can move unchanged"), (.needsChanges, "can move after changes"),
      (.blocked, "cannot move"), (.notNeeded, "need not move"),
    ]
    let parts = counts.compactMap { readiness, text -> String? in
      let count = survey.count { $0.readiness == readiness }
      return count == 0 ? nil : "\(Readable.count(count)) \(text)"
    }
    if parts.isEmpty { return "The definitions have no queues." }
    return
      "Of \(Readable.counted(survey.count, "queue")) in "
      + "\(Readable.counted(survey.groups.count, "group")), \(Readable.list(parts)). "
      + "\(Readable.counted(survey.count { !$0.isReplicated }, "is", "are")) not replicated today."
  }

  var blocks: [Block] {
    [
      .section("Queues that need work", id: "work", list([.blocked, .needsChanges])),
      .section("Queues that can move unchanged", id: "unchanged", list([.unchanged])),
      .section("Quorum queues and streams", list([.notNeeded])),
      .section("What else changes", [.list(notes)]),
      .section("Clients and the upgrade", [.list(survey.concerns.map(\.line))]),
      .section("Shovels, federation, plugins and dead letters", Self.list(survey.links)),
    ]
  }

  /// Each with the queues that depend on it.
  static func list(_ items: [InstallationItem]) -> [Block] {
    let lines = items.prefix(mostGroups).map { item -> RichText in
      let title = Readable.sentence(item.kind.replacing("-", with: " "))
      let name =
        (item.kind == "dead-letters" ? " of " : " ") + Readable.shortened(item.name, to: 200)
      let place = item.vhost.map { $0 == "/" ? "" : " in \($0)" } ?? ""
      let queues = first(item.queues, of: item.queues.count, limit: 8)
      return .strong(title + (item.name.isEmpty ? "" : name))
        + .text("\(place): \(item.text)" + (queues.isEmpty ? "" : " Queues: \(queues)."))
    }
    let rest = items.count - lines.count
    return [.list(lines), .text(rest == 0 ? nil : "The JSON has \(Readable.count(rest)) more.")]
  }

  /// Most groups have the same notes, so each stands once.
  private var notes: [RichText] {
    let all = survey.groups.flatMap { group in
      group.concerns.filter { $0.severity == .note }.map { (note: $0, group: group.id) }
    }
    return all.grouped(by: \.note).prefix(Self.mostGroups).map { alike in
      let groups = Self.first(alike.map { "\($0.group)" }, of: alike.count, limit: Self.mostGroups)
      return .strong("Group\(alike.count == 1 ? "" : "s") \(groups)")
        + .text(" (\(alike[0].note.key)): \(alike[0].note.text)")
    }
  }

  private func list(_ wanted: [QueueSurvey.Readiness]) -> [Block] {
    let groups = survey.groups.filter { wanted.contains($0.readiness) }
    let items = groups.prefix(Self.mostGroups).map { group -> [RichText] in
      let state =
        group.type == .mirrored && !group.isReplicated
        ? "no mirror, so not replicated" : group.isReplicated ? "replicated" : "not replicated"
      let noun = group.type == .stream ? "stream" : group.type.rawValue + " queue"
      let title =
        "Group \(group.id): \(Readable.counted(group.count, noun)), \(state)"
      let policies = Set(
        group.members.flatMap { [$0.policy, $0.operatorPolicy] }.compactMap(\.self)
      ).sorted()
      let source =
        policies.isEmpty ? "no policy" : "policies: " + Self.first(policies, of: policies.count)
      let settings = group.settings.isEmpty ? "defaults" : group.settings.text
      let concerns = group.concerns.filter { $0.severity != .note }.map(\.line)
      return [
        .strong(title) + .text(" (\(group.examples))"), .text("Settings: \(settings) (\(source))"),
      ] + concerns
        + [group.untestedBecause].compactMap {
          $0.map { RichText.text("Not tested: \($0).").toned(.faint) }
        }
    }
    let rest = groups.count - items.count
    return [
      .items(items),
      .text(rest == 0 ? nil : "The JSON has \(Readable.counted(rest, "smaller group")) too."),
    ]
  }

  static func first(_ names: [String], of count: Int, limit: Int = 3) -> String {
    names.prefix(limit).joined(separator: ", ")
      + (count > limit ? " and \(Readable.count(count - limit)) more" : "")
  }
}

extension MigrationConcern {
  fileprivate var line: RichText {
    let line = RichText.strong(Readable.sentence(severity.rawValue)) + .text(" (\(key)): \(text)")
    return line.toned(severity == .blocker ? .bad : .plain)
  }
}

extension QueueSurvey.Group {
  /// The first names, as `--like` takes them.
  var examples: String {
    let names = members.prefix(3).flatMap { members in
      members.queues.prefix(3).map(members.qualified)
    }
    return SurveySections.first(names, of: count)
  }
}

extension QueueSettings {
  var text: String { entries.map { "\($0.key)=\($0.value)" }.joined(separator: ", ") }
}
