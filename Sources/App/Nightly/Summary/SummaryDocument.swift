import Report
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
    return StoredFormat("stoat-nightly-summary").document([
      "night": .string(night.plan.id.description),
      "started": .count(night.plan.started),
      "elapsed_ns": .nanoseconds(night.status.elapsed),
      "shard": .optionalText(night.status.shard?.description),
      "result": .string(summary.resultWord),
      "exit_code": .count(Int(summary.exitCode)),
      "headline": .string(summary.headline),
      "canary": .string(summary.canary.rawValue),
      "retries": .count(summary.retries),
      "gaps": .texts(summary.gaps),
      "warnings": .texts(summary.allWarnings + [summary.rulesWarning].compactMap(\.self)),
      "unused_acceptances": .array(summary.unusedAcceptances.map { .string($0.reason) }),
      "comparison": ["version": 1, "items": .array(summary.comparison.entries.map(entry))],
      "claims": ClaimsDocument.value(
        of: summary.claims { night, record in
          record.directory.map { "nights/\(night)/runs/\($0)/report.html" }
        }),
      "crashes": .texts(summary.crashes),
      "replication": .array(summary.comparison.coverages.map(coverage)),
      "behaviours": .array(summary.comparison.behaviours.map(behaviours)),
      "findings": .array(summary.findings.map { finding($0) }),
      "cells": .array(summary.cells.map { cell($0) }),
      "runs": .array(night.countedRuns.map { run($0, of: night.plan.id) }),
    ])
  }

  private static func entry(_ entry: NightComparison.Entry) -> JSONValue {
    let totals = entry.totals
    return [
      "system": .string(entry.system), "rabbitmq": .bool(BrokerName(entry.system).isRabbitMQ),
      "queue_type": .string(totals.kind.displayName), "runs": .count(totals.runs),
      "inconclusive_runs": .count(totals.inconclusiveRuns),
      "faults": entry.faults.map { .count($0) } ?? .null,
      "confirmed": .count(totals.confirmed), "lost": totals.runs > 0 ? .count(totals.lost) : .null,
      "duplicated": .count(entry.duplicated),
      "linearizable": .optionalText(entry.linearizability?.rawValue),
      "longest_outage_ns": entry.outage.map { .nanoseconds($0) } ?? .null,
    ]
  }

  private static func coverage(_ entry: NightComparison.Coverage) -> JSONValue {
    [
      "system": .string(entry.system), "rules": RuleExercise.listCodec.write(entry.coverage.rules),
      "left_out": .texts(entry.coverage.omissions),
    ]
  }

  private static func behaviours(_ coverage: BehaviourCoverage) -> JSONValue {
    let items = coverage.items.map { item -> JSONValue in
      [
        "name": .string(item.tally.name), "status": .string(item.status.rawValue),
        "queues": .count(item.tally.queues), "occurrences": .count(item.tally.occurrences),
      ]
    }
    let unknown = coverage.unknownQueues.map { queue -> JSONValue in
      ["name": .string(queue.name), "reason": .string(queue.reason)]
    }
    return [
      "version": 1, "system": .string(coverage.system), "items": .array(items),
      "generated_queues": .count(coverage.generatedQueues), "unknown_queues": .array(unknown),
    ]
  }

  private static func finding(_ finding: TrackedFinding) -> JSONValue {
    [
      "id": .string(finding.id),
      "cell": .string(finding.cell.id.description),
      "label": .string(finding.cell.label),
      "queue_type": .optionalText(finding.signature.queueType?.displayName),
      "guarantee": .string(finding.signature.guarantee),
      "crash_site": .optionalText(finding.signature.crashSite),
      "control": .bool(finding.signature.isControl),
      "status": .string(finding.status.rawValue),
      "detail": .string(finding.detail),
      "cause": .optionalText(
        finding.explanation.map { $0.kind == .unexplained ? "unexplained" : $0.kind.rawValue }),
      "failures": .count(finding.failures),
      "runs": .count(finding.runs),
      "runs_since_last_seen": .count(finding.runsSinceLastSeen),
      "seen_tonight": .bool(finding.isSeenTonight),
      "open": .bool(finding.isOpen),
      "first_seen": .string(finding.firstSeen.description),
      "accepted": .optionalText(finding.acceptance),
      "acceptance_expired": .optionalText(finding.expiredAcceptance),
      "sightings": .array(finding.sightings.map { sighting($0) }),
    ]
  }

  private static func sighting(_ sighting: TrackedFinding.Sighting) -> JSONValue {
    [
      "night": .string(sighting.night.description),
      "seed": .string(String(sighting.record.run.seed)),
      "report": .optionalText(sighting.reportInStore),
      "reproduce": .optionalText(sighting.record.outcome?.reproduce),
    ]
  }

  private static func cell(_ tally: NightSummary.CellTally) -> JSONValue {
    [
      "id": .string(tally.cell.id.description),
      "label": .string(tally.cell.label),
      "settings": .array(
        tally.cell.settings.map { ["name": .string($0.name), "value": .string($0.value)] }),
      "state": .string(tally.state.rawValue),
      "planned": .count(tally.planned),
      "finished": .count(tally.finished),
      "failing": .count(tally.failing),
      "inconclusive": .count(tally.inconclusive),
      "errors": .count(tally.errors),
      "not_run": .count(tally.notRun),
    ]
  }

  private static func run(_ counted: CountedRun, of night: NightID) -> JSONValue {
    let directory = counted.record?.directory.map { "nights/\(night)/runs/\($0)" }
    let errors: [String] = counted.record?.errors ?? []
    let members: JSONValue = [
      "cell": .string(counted.run.cell.description),
      "seed": .string(String(counted.run.seed)),
      "purpose": .string(counted.run.purpose.rawValue),
      "state": .string(counted.progress.rawValue),
      "verdict": .optionalText(counted.outcome?.verdict.rawValue),
      "inconclusive": .optionalText(counted.outcome?.inconclusive),
      "errors": .texts(errors),
      "directory": .optionalText(directory),
    ]
    // Verification compares this list with those of earlier releases, which have no advice.
    guard let advice = counted.advice, case .object(let known) = members else { return members }
    return .object(
      known + [
        JSONMember("cause", .string(advice.cause)), JSONMember("next_step", .string(advice.step)),
      ])
  }
}
