import CanonicalJSON
import Harness
import Judging
import Operations

extension NightSummary {
  /// The content of summary.json, which docs/nightly-summary.schema.json describes.
  var json: JSONValue { SummaryDocument.value(of: self) }
}

/// Builds summary.json. It is a public format, independent of the files that the store reads back.
private enum SummaryDocument {
  static func value(of summary: NightSummary) -> JSONValue {
    let night = summary.night
    return .object(
      StoredFormat("stoat-nightly-summary").header + [
        JSONMember("night", text(night.plan.id.description)),
        JSONMember("started", number(night.plan.started)),
        JSONMember("elapsed_ns", .nanoseconds(night.status.elapsed)),
        JSONMember("shard", text(night.status.shard?.description)),
        JSONMember("result", text(summary.resultWord)),
        JSONMember("exit_code", number(Int(summary.exitCode))),
        JSONMember("headline", text(summary.headline)),
        JSONMember("canary", text(summary.canary.rawValue)),
        JSONMember("retries", number(summary.retries)),
        JSONMember("gaps", .array(summary.gaps.map { text($0) })),
        JSONMember("warnings", .array(summary.warnings.map { text($0) })),
        JSONMember("unused_acceptances", .array(summary.unusedAcceptances.map { text($0.reason) })),
        JSONMember("findings", .array(summary.findings.map { finding($0) })),
        JSONMember("cells", .array(summary.cells.map { cell($0) })),
        JSONMember("runs", .array(night.countedRuns.map { run($0, of: night.plan.id) })),
      ])
  }

  private static func finding(_ finding: TrackedFinding) -> JSONValue {
    .object([
      JSONMember("id", text(finding.id)),
      JSONMember("cell", text(finding.cell.id.description)),
      JSONMember("label", text(finding.cell.label)),
      JSONMember("queue_type", text(finding.signature.queueType?.displayName)),
      JSONMember("guarantee", text(finding.signature.guarantee)),
      JSONMember("crash_site", text(finding.signature.crashSite)),
      JSONMember("control", .bool(finding.signature.isControl)),
      JSONMember("status", text(finding.status.rawValue)),
      JSONMember("detail", text(finding.detail)),
      JSONMember("failures", number(finding.failures)),
      JSONMember("runs", number(finding.runs)),
      JSONMember("runs_since_last_seen", number(finding.runsSinceLastSeen)),
      JSONMember("seen_tonight", .bool(finding.isSeenTonight)),
      JSONMember("open", .bool(finding.isOpen)),
      JSONMember("first_seen", text(finding.firstSeen.description)),
      JSONMember("accepted", text(finding.acceptance)),
      JSONMember("acceptance_expired", text(finding.expiredAcceptance)),
      JSONMember("sightings", .array(finding.sightings.map { sighting($0) })),
    ])
  }

  private static func sighting(_ sighting: TrackedFinding.Sighting) -> JSONValue {
    .object([
      JSONMember("night", text(sighting.night.description)),
      JSONMember("seed", text(String(sighting.record.run.seed))),
      JSONMember("report", text(sighting.reportInStore)),
      JSONMember("reproduce", text(sighting.record.outcome?.reproduce)),
    ])
  }

  private static func cell(_ tally: NightSummary.CellTally) -> JSONValue {
    .object([
      JSONMember("id", text(tally.cell.id.description)),
      JSONMember("label", text(tally.cell.label)),
      JSONMember(
        "settings",
        .array(tally.cell.settings.map { ["name": text($0.name), "value": text($0.value)] })),
      JSONMember("state", text(tally.state.rawValue)),
      JSONMember("planned", number(tally.planned)),
      JSONMember("finished", number(tally.finished)),
      JSONMember("failing", number(tally.failing)),
      JSONMember("inconclusive", number(tally.inconclusive)),
      JSONMember("errors", number(tally.errors)),
      JSONMember("not_run", number(tally.notRun)),
    ])
  }

  private static func run(_ counted: CountedRun, of night: NightID) -> JSONValue {
    let directory = counted.record?.directory.map { "nights/\(night)/runs/\($0)" }
    let errors: [String] = counted.record?.errors ?? []
    return .object([
      JSONMember("cell", text(counted.run.cell.description)),
      JSONMember("seed", text(String(counted.run.seed))),
      JSONMember("purpose", text(counted.run.purpose.rawValue)),
      JSONMember("state", text(counted.progress.rawValue)),
      JSONMember("verdict", text(counted.outcome?.verdict.rawValue)),
      JSONMember("inconclusive", text(counted.outcome?.inconclusive)),
      JSONMember("errors", .array(errors.map { text($0) })),
      JSONMember("directory", text(directory)),
    ])
  }

  private static func text(_ text: String?) -> JSONValue {
    .optionalText(text)
  }

  private static func number(_ number: Int) -> JSONValue { .integer(Int64(number)) }
}
