import Report
package import Harness
package import Judging
package import Operations
package import SystemControl

/// What became of a planned run. It outlives the run directory, which retention may remove.
package struct RunRecord: Hashable, Sendable {
  /// How far the run has come.
  package enum State: String, CaseIterable, Sendable {
    /// Running, or interrupted.
    case started
    /// Checked, with a verdict. It is never run again.
    case finished
    /// Every attempt ended in an error.
    case failed
  }

  package var run: PlannedRun
  package var state: State
  /// Unix seconds, of the last attempt.
  package var started: Int
  package var duration = Duration.zero
  /// The name of the run directory in the night's `runs`; nil before it exists.
  package var directory: String?
  /// The name of the directory of a shared cluster in the night's `runs`, which has the node logs.
  package var clusterDirectory: String?
  /// The error of each attempt that failed, without credentials.
  package var errors: [String] = []
  /// Nil unless the run is finished.
  package var outcome: RunOutcome?

  package init(run: PlannedRun, state: State, started: Int) {
    self.run = run
    self.state = state
    self.started = started
  }
}

/// What summaries and the dashboard need of a run's results.json.
package struct RunOutcome: Hashable, Sendable {
  /// The figures of one queue type: counts are sums over its queues, durations their maximum.
  package struct Figures: Hashable, Sendable {
    package var queueType: QueueKind
    package var confirmed = 0
    package var lost = 0
    package var duplicated = 0
    /// The longest cluster-wide time without a confirm.
    package var outage: Duration?
    /// The 99th percentile of the confirm latency.
    package var latency: Duration?

    package init(queueType: QueueKind) {
      self.queueType = queueType
    }
  }

  /// What the run tested, and where.
  package struct Scope: Hashable, Sendable {
    /// What the run can tell about a queue type.
    struct Answers: Hashable, Sendable {
      var queueType: QueueKind
      var knowsLosses: Bool
      var linearizable: LinearizabilityAnswer
    }

    /// Empty if the nodes ran on the controller's machine.
    var hosts: [String]
    /// The name of each verified fault.
    var faults: [String]
    var answers: [Answers]
    /// Whether a host failed; `inconclusive` says how.
    var isSpoiled = false
    /// The replication rules that it aimed at or reached, and the scenarios left out beside it.
    var exercises: [RuleExercise] = []
    var omissions: [String] = []
    /// The behaviours that were drawn, and the names of those that the system lacks.
    var behaviours: [BehaviourTally] = []
    var unsupportedBehaviours: [String] = []
    var generatedQueues = 0
    /// Those of the generated queues that are unknown, with faults or without.
    var unknownQueues: [UnknownQueue] = []
  }

  package var verdict: Verdict
  /// Broker and version, such as `RabbitMQ 3.13.7`.
  package var system: String
  /// The command that repeats the run, without credentials.
  package var reproduce: String
  package var hasControl = false
  package var findings: [RunFinding] = []
  /// Why the run could not decide something that was required of it; nil if it could.
  package var inconclusive: String?
  /// The required guarantees that held, as signatures without a crash site. Only such a run counts
  /// as evidence that a finding is gone.
  package var held: [FindingSignature] = []
  package var figures: [Figures] = []
  /// What Stoat changed about the system; empty in the records of earlier releases.
  package var changes: [SetupChange] = []
  /// The rules of its verdict; nil in the records of releases before rules 4.
  package var rules: RulesVersion? = .current
  /// One per finding; empty in the records of releases before 0.4.0.
  package var explanations: [FindingExplanation] = []
  /// Whether its machine was, which makes the times among its `figures` too long.
  package var isOverloaded = false
  /// Nil in the records of releases up to 0.4.0.
  package var scope: Scope?
  /// Nil in the records of releases up to 0.5.0.
  var details: RunDetails?

  package init(verdict: Verdict, system: String, reproduce: String) {
    self.verdict = verdict
    self.system = system
    self.reproduce = reproduce
  }
}
