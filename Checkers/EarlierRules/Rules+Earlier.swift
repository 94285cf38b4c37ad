package import Harness
import Operations

extension Rules {
  /// The rules that a version applied.
  package init(_ version: RulesVersion) {
    self.init()
    self.version = version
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

  /// The checker that did the work of one of today's under these rules.
  package func implementation(of checker: any Checker.Type) -> any Checker.Type {
    version < .specification && checker == LinearizableQueueChecker.self
      ? PolledQueueChecker.self : checker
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
    if rules.version < .causes {
      lossDates = LossDates(queues: header.queues.count, rules: rules.version)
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
