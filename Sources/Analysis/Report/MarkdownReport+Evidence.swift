import Environment
import Harness
import Judging
import Operations

extension MarkdownReport {
  var control: String {
    guard let control = result.control else { return "" }
    let text =
      "The same workload without faults, \(Readable.duration(control.identity.duration)): "
      + "**\(control.verdict.rawValue)**."
    let parts = [text, MarkdownText.list(control.problems.map(MarkdownText.plain))]
    return parts.filter { !$0.isEmpty }.joined(separator: "\n\n")
  }

  var faults: String {
    let rows = run.judgement.stepCourses.map { course -> [String] in
      [
        "\(course.step.id)", MarkdownText.plain(course.label),
        course.began.map(offset) ?? Readable.absent,
        course.isInDoubt ? "**\(course.shortWord)**" : course.shortWord,
        MarkdownText.plain(course.last?.event.displayDetail ?? ""),
        MarkdownText.plain(run.trafficWords(of: course.step.id)),
      ]
    }
    if rows.isEmpty { return "The scenario has no faults." }
    return MarkdownText.table(
      ["#", "fault", "began", "result", "evidence", "traffic"], figures: [0, 2], rows)
      + "\n\n" + run.faultTableNote
  }

  var crashes: String {
    let rows = run.crashGroups.map { group in group.cells.map { MarkdownText.plain($0) } }
    if rows.isEmpty { return "" }
    let parts = [MarkdownText.table(CrashGroup.headings, figures: [2, 4], rows), run.crashCaveat]
    return parts.filter { !$0.isEmpty }.joined(separator: "\n\n")
  }

  var environment: String {
    let identity = run.identity
    var rows = [
      ["run", MarkdownText.code(identity.name)],
      ["seed", identity.seedText],
      ["system", MarkdownText.plain(identity.system)],
      ["started", Readable.time(unixNanoseconds: identity.startedAtUnixNanoseconds)],
    ]
    rows += identity.digests.map { [$0.name, MarkdownText.code($0.value)] }
    rows += run.lengths.map { [$0.name, MarkdownText.plain($0.value)] }
    rows.append(["nodes", "\(run.cluster.nodes)"])
    // Those of a cluster of somebody else are not known.
    if !run.isAttached {
      rows += [
        ["partition handling", MarkdownText.code(run.cluster.partitionHandling.rawValue)],
        ["net tick time", Readable.setting(run.cluster.netTick)],
      ]
    }
    rows += run.otherSettings.map { [MarkdownText.plain($0.name), MarkdownText.plain($0.value)] }
    return MarkdownText.table(["setting", "value"], rows)
  }

  var warnings: String {
    MarkdownText.list(
      (run.doubts + run.remarks).map(MarkdownText.plain))
  }

  var openFindings: String {
    let rows = run.openFindings.map { open in
      [
        MarkdownText.plain(open.queues.joined(separator: ", ")), open.guarantee.rawValue,
        open.isRequired ? "yes" : "no", open.words, MarkdownText.plain(open.reason),
      ]
    }
    return rows.isEmpty
      ? ""
      : MarkdownText.table(["queue", "guarantee", "required", "result", "reason"], rows)
  }

  var fileList: String {
    MarkdownText.list(
      files.map { MarkdownText.code($0.path) + ": " + MarkdownText.plain($0.about) })
  }
}
