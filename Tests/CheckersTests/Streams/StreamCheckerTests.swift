import Checkers
import Environment
import Harness
import HistoryFormats
import Operations
import Scans
import TestNeeds
import Testing

@testable import CheckerModels

@Suite struct StreamCheckerTests {
  /// The rows of the detection matrix for streams, which the simulator does not have.
  enum Retention: CaseIterable {
    case none, bytes, age

    /// 100 messages, of which a limit lets the replicas remove the first 30 and at most 51.
    var model: StreamModel {
      var model = StreamModel(messages: 100)
      if self == .none { return model }
      model.arguments =
        self == .age ? ["x-max-age": .string("50s")] : ["x-max-length-bytes": .integer(60_000)]
      model.arguments["x-stream-max-segment-size-bytes"] = .integer(10_000)
      model.remove(0..<30, from: [1, 2, 3])
      return model
    }
  }

  enum Plant: CaseIterable {
    case neverStored, neverStoredEarly, goneFromOneReplica, goneWhenOld, removedTooSoon
    case skipped, overwritten, reordered, invented

    func apply(to model: inout StreamModel) -> Guarantee {
      switch self {
      case .neverStored: model.remove(80..<81)
      case .neverStoredEarly: model.put(model.log[9].message, at: 10)
      case .goneFromOneReplica: model.remove(80..<81, from: [3])
      case .goneWhenOld: model.remove(35..<36, from: [2, 3])
      case .removedTooSoon: model.remove(0..<60, from: [2, 3])
      case .skipped:
        model.remove(10..<11, from: [0])
        model.readers[1].subscriptions[0] = model.log.dropLast()
        return .noSkips
      case .overwritten:
        model.put(model.log[39].message, at: 40, for: [0])
        return .stableOffsets
      case .reordered:
        model.put(model.log[12].message, at: 10)
        model.put(model.log[10].message, at: 12)
        return .channelOrder
      case .invented:
        model.put(.foreign, at: 10, for: [0])
        return .integrity
      }
      return .atLeastOnce
    }
  }

  private func violated(_ model: StreamModel) -> Set<Guarantee> {
    let report = model.check()
    #expect(report.failures == [])
    return Set(report.findings.filter { $0.judgement == .violated }.map(\.guarantee))
  }

  @Test(arguments: Retention.allCases)
  func aCorrectStreamHoldsEveryGuarantee(retention: Retention) {
    let findings = retention.model.check().findings
    #expect(
      findings.filter { $0.judgement == .held }.map(\.guarantee) == Guarantee.ofStreamContents)
    #expect(findings.flatMap(\.exemptions).map(\.count) == (retention == .none ? [] : [30]))
  }

  @Test(arguments: Retention.allCases, Plant.allCases)
  func aPlantedViolationFails(retention: Retention, plant: Plant) {
    var model = retention.model
    let expected = plant.apply(to: &model)
    #expect(violated(model).contains(expected))
  }

  @Test(arguments: [Retention.bytes, .age])
  func whatRetentionRemovedUnreadIsUnknown(retention: Retention) {
    var model = retention.model
    model.remove(5..<30)
    #expect(violated(model) == [])
    #expect(model.check().findings[0].judgement.verdict == .unknown)
  }

  @Test func aLimitRemovesNothingFromTheOnlySegment() {
    var model = Retention.age.model
    model.arguments["x-stream-max-segment-size-bytes"] = nil
    #expect(model.check().totals[0][.droppedUnacknowledged].messages == 30)
  }

  @Test func aTruncationIsNoReordering() {
    var model = Retention.none.model
    let survivors = model.log.dropFirst(50).enumerated().map {
      StreamModel.Entry(offset: $0, message: $1.message)
    }
    model.remove(50..<101, from: [0, 1])
    for reader in [2, 3] { model.readers[reader].subscriptions[0] = survivors }
    #expect(violated(model) == [.atLeastOnce, .stableOffsets])
  }

  /// The first publisher's losses around each power loss would fill the log of witnesses.
  @Test(arguments: [5, 121, 291]) func powerLossesHideNoOtherLoss(offset: Int) {
    var model = StreamModel(messages: 300)
    model.powerLosses = [100, 200]
    for lost in [40..<100, 140..<200, offset..<offset + 1] { model.remove(lost) }
    let finding = model.check().findings[0]
    #expect(finding.violations == 121 && finding.witnesses.count < 30)
    #expect(finding.witnesses.contains { $0.message == model.log[offset].message })
  }

  @Test func aResendIsCounted() {
    var model = StreamModel(messages: 10)
    (model.resends, model.publishes[2].outcome) = (true, .info(.timeout))
    let totals = model.check().totals[0]
    #expect([totals.resent, totals.duplicatedByResend] == [1, 1])
  }

  @Test func anUnfinishedFinalReadProvesNothing() {
    var model = Retention.none.model
    model.remove(70..<101, from: [3])
    #expect(model.check().findings[0].judgement.verdict == .unknown)
  }

  @Test func theRulesOfQueuesDoNotApply() {
    let report = Retention.none.model.check(by: [Ledger.self, Redelivery.self, StreamChecker.self])
    #expect(report.findings.map(\.guarantee) == Guarantee.ofStreamContents)
    #expect(report.measure(.repeats, of: QueueID(0)) == .count(0))
  }

  /// Replicas lose messages, and some final reads end early. A true loss is a confirmed message
  /// that some replica lacks.
  @Test(.needs(.time)) func theAccountNamesTheTrueLosses() throws {
    var (lateLosses, openLosses) = (0, 0)
    for seed in 0..<UInt64(2_000) {
      var draws = SeededGenerator(seed: seed, stream: 3)
      var model = StreamModel(messages: 1 + draws.index(of: 20), seed: seed)
      model.remove(model.log.count / 2..<100, from: [0, 1])
      var truth: Set<MessageID> = []
      var isRead = true
      for reader in [2, 3] {
        let replica = model.log.filter {
          $0.message == StreamModel.marker || draws.index(of: 8) > 0
        }
        truth.formUnion(Set(model.confirmed).subtracting(replica.map(\.message)))
        let count = draws.index(of: 2) == 0 ? draws.index(of: replica.count) : replica.count
        model.readers[reader].subscriptions = [Array(replica.prefix(count))]
        if count < replica.count { isRead = false }
      }
      let report = model.check()
      let account = try #require(report.accounts.first)
      let lost = Set(account.missing.filter { $0.placement == .lost }.map(\.message))
      let open = account.missing.filter {
        if case .unaccounted = $0.placement { true } else { false }
      }
      #expect(account.confirmed == model.confirmed.count, "seed \(seed)")
      #expect(lost.isSubset(of: truth), "seed \(seed)")
      // What some reader received counts as delivered until a final read ends without it.
      let received = isRead ? [] : model.readers.flatMap(\.entries).map(\.message)
      let listed = lost.union(open.map(\.message))
      #expect(truth.subtracting(received).isSubset(of: listed), "seed \(seed)")
      #expect(truth.isEmpty || report.findings[0].judgement != .held, "seed \(seed)")
      #expect(!isRead || open.isEmpty, "seed \(seed)")
      lateLosses += lost.intersection(model.lateConfirms).count
      openLosses += truth.intersection(open.map(\.message)).count
    }
    #expect(lateLosses > 20 && openLosses > 20)
  }

  @Test(.needs(.time)) func itAgreesWithBruteForce() {
    var counts: [Guarantee: Int] = [:]
    for seed in 0..<UInt64(10_000) {
      var draws = SeededGenerator(seed: seed, stream: 2)
      var model = StreamModel(messages: 1 + draws.index(of: 8), seed: seed)
      #expect(violated(model) == [], "seed \(seed)")
      for _ in 0...draws.index(of: 2) {
        let (reader, part) = (draws.index(of: 4), draws.index(of: 2))
        var entries = model.readers[reader].subscriptions[part]
        if entries.isEmpty { continue }
        let place = draws.index(of: entries.count)
        switch draws.index(of: 4) {
        case 0: entries.remove(at: place)
        case 1: entries[place].offset = draws.index(of: 10)
        case 2: entries.swapAt(place, draws.index(of: entries.count))
        default:
          entries[place].message = model.publishes[draws.index(of: model.publishes.count)].message
        }
        model.readers[reader].subscriptions[part] = entries
      }
      let expected = model.bruteForce
      #expect(violated(model) == expected, "seed \(seed)")
      for guarantee in expected { counts[guarantee, default: 0] += 1 }
    }
    #expect(Guarantee.ofStreamContents.allSatisfy { counts[$0, default: 0] > 100 })
  }
}
