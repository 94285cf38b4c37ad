import Environment
package import Harness
import Operations

/// Closes the account of every queue: it joins what the checkers placed, holds that against the
/// confirms of the record, and makes the queue's totals and its `at-least-once` finding say the
/// same.
///
/// So a queue with a lost message violates `at-least-once`, and one with an unaccounted message
/// does not hold it, whichever checker knows the message, and even if none does.
package struct AccountClosing {
  private let record: HistoryRecord
  /// By template: the accounts of its churned and bound queues.
  private let sides: [QueueID: [QueueAccount]]

  /// `reports` are those of all checkers.
  package init(_ reports: [CheckerReport], of record: HistoryRecord) {
    self.record = record
    sides = Dictionary(grouping: reports.flatMap(\.sideAccounts), by: \.queue)
  }

  /// Closes the accounts that a checker has opened, one for each of its totals.
  package func close(_ report: inout CheckerReport) {
    guard !report.accounts.isEmpty else { return }
    var findings: [QueueID: Int] = [:]
    for (index, finding) in report.findings.enumerated() where finding.guarantee == .atLeastOnce {
      findings[finding.queue] = index
    }
    let late = Dictionary(record.lateConfirms.map { ($0.queue, 1) }, uniquingKeysWith: +)
    let closed = Dictionary(
      record.lateConfirms.filter(\.isClose).map { ($0.queue, 1) }, uniquingKeysWith: +)
    let before = Set(report.totals.flatMap(\.measures))
    for place in report.accounts.indices {
      let queue = report.accounts[place].queue
      var side = QueueAccount(queue: queue)
      for other in sides[queue] ?? [] { side.add(other) }
      guard let recorded = (try? record.index.place(of: queue)).map({ record.queues[$0] }) else {
        continue
      }
      let confirms = recorded.confirmed + late[queue, default: 0] + recorded.sideConfirms.all
      let unplaced = max(0, confirms - report.accounts[place].confirms - side.confirms)
      side.missing += repeatElement(.init(.foreign, .unaccounted(.noRule)), count: unplaced)
      report.accounts[place].add(side)
      report.totals[place].add(side)
      report.totals[place].lateConfirms =
        late[queue, default: 0] - closed[queue, default: 0] + recorded.sideConfirms.late
      report.totals[place].undecidedCopies = side.undecided.count
      report.totals[place].unaccounted = report.accounts[place].unaccounted.count
      guard let index = findings[queue] else { continue }
      report.findings[index] = judge(report.findings[index], report.accounts[place], adding: side)
    }
    let others = report.measures.filter { !before.contains($0) }
    report.measures = report.totals.flatMap(\.measures) + others
  }

  private func judge(_ own: Finding, _ account: QueueAccount, adding side: QueueAccount) -> Finding
  {
    var finding = own
    let lost = side.missing.count { $0.placement == .lost }
    if lost > 0 {
      finding.judgement = .violated
      finding.violations += lost
      finding.witnesses += side.witnesses.prefix(
        max(0, record.criteria.witnessLimit - own.witnesses.count))
    }
    for entry in side.missing {
      guard let (exemption, hasEvidence) = entry.placement.exemption else { continue }
      finding.exemptions.add(exemption, hasEvidence: hasEvidence)
    }
    if finding.judgement == .held, !account.unaccounted.isEmpty {
      finding.judgement = .unknown(Self.doubt(about: account.unaccounted))
    }
    return finding
  }

  private static func doubt(about causes: [QueueAccount.Cause]) -> String {
    causes.grouped(by: \.self).map { same in
      let subject = "\(same.count, "confirmed message is", "confirmed messages are") unaccounted"
      return switch same[0] {
      case .notDrained: "\(subject), in a queue that was not read to its end"
      case .possiblyTaken: "\(subject), and may have been taken by indeterminate operations"
      case .possiblyDropped(let exemption):
        ExemptionCount(exemption, count: same.count, hasEvidence: false).text
          + "; no evidence rules out a bug"
      case .noRule: "\(subject), because no checker knows where they had to arrive"
      }
    }.joined(separator: "; ")
  }
}

extension QueueAccount.Placement {
  /// The placement of a message that an exemption explains, or only could explain.
  init(_ exemption: Exemption, hasEvidence: Bool) {
    self = hasEvidence ? .dropped(exemption) : .unaccounted(.possiblyDropped(exemption))
  }

  fileprivate var exemption: (Exemption, hasEvidence: Bool)? {
    switch self {
    case .dropped(let exemption): (exemption, true)
    case .unaccounted(.possiblyDropped(let exemption)): (exemption, false)
    case .lost, .unaccounted: nil
    }
  }
}

extension LedgerTotals {
  /// Counts the confirmed messages of other clients than the header's, each as one attempt.
  fileprivate mutating func add(_ side: QueueAccount) {
    attempts += side.confirmed
    confirmed += side.confirmed
    self[.delivered] += side.delivered
    firstDeliveries += side.delivered
    deliveries += side.delivered
    settled += side.delivered
    for entry in side.missing {
      let fate = entry.placement == .lost ? .lost : entry.placement.exemption?.0.fate ?? .undrained
      self[fate] += 1
      if fate == .undrained { undrainedConfirmed += 1 }
      if fate == .droppedByPolicy { allowsPolicyDrops = true }
      if fate == .lostByClientChoice { allowsClientLosses = true }
    }
  }
}
