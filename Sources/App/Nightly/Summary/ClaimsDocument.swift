import CanonicalJSON
import Harness
import Judging
import Operations
import Report

/// The key `claims` of summary.json.
enum ClaimsDocument {
  static func value(of table: ClaimTable) -> JSONValue {
    let columns = table.lossAnswers.enumerated().map { place, answer -> JSONValue in
      [
        "system": .string(answer.column.broker.stored),
        "queue_type": .string(answer.column.kind.displayName),
        "loss": .string(answer.kind.rawValue), "evidence": .string(answer.evidence),
        "cells": .array(table.rows.map { cell($0.cells[place], of: $0.claim) }),
      ]
    }
    return [
      "version": 1, "columns": .array(columns),
      "violations": .array(table.violations.map(violation)),
      "conclusions": .texts(table.conclusions),
      "same_plan": .array(table.comparison.compared.map(group)),
      "other_runs": .array(table.comparison.others.map(group)),
    ]
  }

  /// What follows from one night's records, sorted. Untested claims are left out, because a later
  /// release knows more of them.
  static func facts(in document: JSONValue) -> [String] {
    func elements(_ value: JSONValue?) -> [JSONValue] {
      if case .array(let elements)? = value { elements } else { [] }
    }
    let cells = elements(document["columns"]).flatMap { column in
      elements(column["cells"]).compactMap { cell -> String? in
        let counts = ["violated", "not_promised", "held"].map { cell["runs"]?[$0] ?? .null }
        let isCarried =
          cell["earlier_night"] != .null && cell["status"] == .string(ClaimStatus.violated.rawValue)
        let status = isCarried ? nil : cell["status"]
        let isDecided =
          status == .string(ClaimStatus.held.rawValue) || counts.contains { $0 != .integer(0) }
        let place = [column["system"], column["queue_type"], cell["claim"], cell["rule"]]
        // An earlier night's violation overrides the status that the counts give.
        let first = zip([ClaimStatus.violated, .notPromised, .held], counts).first {
          $1 != .integer(0)
        }
        let shown = status ?? first.map { .string($0.0.rawValue) }
        return isDecided
          ? JSONValue.array((place + [shown]).map { $0 ?? .null } + counts).text() : nil
      }
    }
    return cells.sorted()
      + ["same_plan", "other_runs"].flatMap { key in
        elements(document[key]).map { key + ($0["queue_types"]?.text() ?? "") }
      }
  }

  private static func cell(_ cell: ClaimTable.Cell, of claim: Claim) -> JSONValue {
    [
      "claim": .string(claim.name), "rule": .bool(claim.isRule),
      "statement": .string(claim.statement), "status": .string(cell.status.rawValue),
      "runs": [
        "violated": .count(cell.count(.violated)), "not_promised": .count(cell.count(.notPromised)),
        "held": .count(cell.count(.held)), "not_tested": .count(cell.count(.notTested)),
      ],
      "tried": cell.tried.map { ["kind": .string($0.kind.rawValue), "count": .count($0.count)] }
        ?? .null,
      "undecided": cell.undecided.map {
        ["queues": .count($0.queues), "messages": .count($0.messages)]
      } ?? .null,
      "earlier_night": .optionalText(cell.earlierNight), "report": .optionalText(cell.link),
    ]
  }

  private static func violation(_ violation: ClaimViolation) -> JSONValue {
    let kind = violation.cause?.kind
    let bugs = violation.bugs.map { bug -> JSONValue in
      [
        "name": .string(bug.scenario), "title": .string(bug.title),
        "fixed_in": .optionalText(bug.fix(after: violation.column.broker.version)),
        "report": .string(bug.report), "upstream": .texts(bug.links),
      ]
    }
    return [
      "system": .string(violation.column.broker.stored),
      "queue_type": .string(violation.column.kind.displayName),
      "claims": .texts(violation.claims.map(\.name)), "consequence": .string(violation.consequence),
      "risks_loss": .bool(violation.risksLoss),
      "cause": .optionalText(kind == .unexplained ? "unexplained" : kind?.rawValue),
      "bugs": .array(bugs), "remedy": .string(violation.remedy),
      "earlier_night": .optionalText(violation.night),
      "reports": .texts(violation.sightings.compactMap(\.link)),
    ]
  }

  private static func group(_ group: PlanComparison.Group) -> JSONValue {
    let entries = group.entries.map { entry -> JSONValue in
      [
        "queue_type": .string(entry.kind.displayName), "runs": .count(entry.runs),
        "faults": .count(entry.faults), "confirmed": .count(entry.confirmed),
        "lost": entry.lost.map { .count($0) } ?? .null, "duplicated": .count(entry.duplicated),
        "linearizable": .optionalText(entry.linearizable?.rawValue),
        "longest_outage_ns": entry.outage.map { .nanoseconds($0) } ?? .null,
      ]
    }
    return [
      "system": .string(group.broker.stored), "scenario": .string(group.scenario),
      "queue_types": .array(entries),
    ]
  }
}
