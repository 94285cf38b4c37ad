import Environment
package import Harness
import Operations

extension Rules {
  /// The rules that a version applied.
  package init(_ version: RulesVersion) {
    self.init()
    self.version = version
    if version < .signs {
      specificationCoversFindings = false
      faultsReachChannels = false
      releasesAreInstants = false
      outagesNeedConfirm = false
      stuckReplicasFailDrain = false
      countsDeliveredLetters = false
      countsInternalErrors = false
      tracesExplainDrops = false
      restartsKeepMessages = false
    }
    if version < .specification {
      claimsOutsideFailures = false
      allowsLateReads = false
    }
    if version < .causes { mirroredLossesNeedCause = false }
    if version < .effects {
      needsMostCasesJudged = false
      recordsEffects = false
      ignoresHarmlessFaults = false
      judgesAfterDisturbances = false
      showsUnexplainedLoss = false
      countsUndecidedCopies = false
      findsStalledClients = false
      (healthyNodes, reachableNodes) = (.beforeRules4, .beforeRules4)
      followsRetries = false
      needsAcks = false
    }
    if version < .account {
      keepsAccount = false
      knowsEmbeddedMetadata = false
      followsConsumerTimeouts = false
      ordersDeadLetters = false
      checksStreamDuplicates = false
    }
    if version < .evidence {
      exemptionsNeedEvidence = false
      clientFaultsSpareNodes = false
      datesLosses = false
      countsDeliveryLimits = false
      boundsCancels = false
      followsDrainProgress = false
      expectsNacksPerQueue = false
    }
  }

}

extension HistoryRecord {
  /// Tells when a message that was in a queue at an instant was definitely lost, if that was before
  /// a failure that could explain it.
  func lossDating(in queue: Int) -> (Instant) -> Instant? {
    guard criteria.rules.version < .causes else {
      return Overtakings(of: queue, in: self).departure
    }
    let dates = LossDates(self)
    return { dates.date(confirmedAt: $0, in: header.queues[queue]) }
  }
}

extension Rules {
  /// Whether the specification covers histories with acks. `PolledQueueChecker` checks the others.
  func usesSpecification(for header: HistoryHeader) -> Bool {
    version >= .specification && !SystemLabel(header.system).isImported
  }
}

extension FaultModels {
  /// Replaces the models that the rules of the criteria did not have yet.
  mutating func applyEarlierRules(header: HistoryHeader, criteria: Criteria) {
    let rules = criteria.rules
    let anyFault = FaultView(FirstFault(BrokerDisturbance(rules: Rules(.account))))
    if rules.version < .specification {
      (promotions, possibleDrops) = (anyFault, anyFault)
      drops = EarlierDropFaults(rules)
    }
    guard rules.version < .effects else { return }
    confirms = anyFault
    singleActive = FaultView(
      FirstFault(BrokerDisturbance(rules: rules, ignoresClientFaults: rules.clientFaultsSpareNodes))
    )
    streamWriters = FaultView(EarlierStreamWriters(header: header, criteria: criteria))
    metadata = EarlierMetadataHazards()
    stability = EarlierStability(criteria.cluster(of: header))
  }
}
