import Capabilities
import Environment
import Harness
import Operations
import Scenarios
import Workloads

@testable import Broker
@testable import Execution
@testable import Generation
@testable import Planning

/// A scenario of the search's generator at a drawn rate and net tick, with a planted bug or none.
struct DrawnRun {
  /// The bugs that lose messages most often. They get half of the runs that have a bug.
  private static let losingBugs = ["M1", "M2", "M12", "M13", "M15", "M20", "letter-forgotten"]

  let seed: UInt64
  /// Messages per second, over all queues.
  let rate: Int
  let bug: String?
  private(set) var draft: ScenarioDraft

  init(seed: UInt64) {
    var draws = Draws(seed: seed ^ 0x6F72_6163 << 32, stream: .cluster)
    self.seed = seed
    rate = draws.logarithmic(1, 500)
    let netTick = draws.pick([5, 8, 15, 25, 40, 60])
    let bugs = draws.percent(50) ? Self.losingBugs : PlantedBugs.named.map(\.name)
    bug = draws.percent(50) ? draws.pick(bugs) : nil
    var target = GenerationTarget(
      .simulated(queueArguments: []), kinds: QueueKind.defaults, workloads: WorkloadCatalogue.fixed)
    if let finder = bug.flatMap({ Complaint.Finder(ofPlanted: $0) }) {
      target.kinds = finder.needsMirroredQueue ? [.mirrored] : [.plain, .quorum]
    }
    // Their queues exist only beside the steady ones, so they need more runs to lose as much.
    if draws.percent(20) { target.workloads = [RoutingWorkload.self, QueueChurnWorkload.self] }
    target.rate = rate
    let messages = draws.percent(2) ? 10_000 : 1_500
    draft = Self.draft(for: target, netTick: netTick, seconds: messages / rate, &draws)
    draft.name = "oracle"
    draft.summary = "Seed \(seed) of the oracle's property test."
    // As on RabbitMQ, nothing is claimed beyond the defaults.
    draft.simulator?[.strict] = 0
    draft.claimsLiveness = false
    draft.loadExtension = .zero
    for index in draft.groups.indices { draft.groups[index].traffic.failsOver = draws.percent(30) }
  }

  /// A draft whose load lasts at most `seconds`, or else the shortest of several. Fault schedules
  /// grow with the net tick, so at high rates they are drawn for a shorter one than the cluster's.
  private static func draft(
    for target: GenerationTarget, netTick: Int, seconds: Int, _ draws: inout Draws
  ) -> ScenarioDraft {
    var target = target
    target.netTick = .seconds(min(netTick, max(1, seconds / 2)))
    var drafts: [ScenarioDraft] = []
    while drafts.count < 6, drafts.allSatisfy({ $0.load > .seconds(seconds) }) {
      var draft = ScenarioGenerator(target: target).draft(seed: draws.generator.next())
      draft.netTick = .seconds(netTick)
      if Survivability.violations(of: draft, on: target).isEmpty { drafts.append(draft) }
    }
    return drafts.sorted { $0.load < $1.load }[0]
  }

  var hasAutomaticAcks: Bool { draft.groups.contains(where: \.traffic.acknowledgesAutomatically) }

  func spec() throws -> RunSpec {
    var system = SystemSpec(.simulated)
    system.plantedBugs = bug.map { [$0] } ?? []
    return try draft.spec(seed: seed, system: system).adaptedToSimulator
  }

  /// How to run it with the program, where an invariant may end it earlier.
  var reproduction: String {
    "stoat compare --system simulated --seed \(seed) --scenario oracle.yaml"
      + (bug.map { " --plant-bug \($0)" } ?? "") + "\noracle.yaml:\n" + draft.yaml
  }
}
