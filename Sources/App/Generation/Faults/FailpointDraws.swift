package import Harness
package import Operations
import Scenarios

/// A function at which the search places failpoints.
package struct Failpoint: Sendable {
  /// Each exists from RabbitMQ 3.10 to 4.3; a step at a function that a version lacks is skipped.
  ///
  /// Khepri and the stream coordinator also call Ra's functions. No caller of those is killed,
  /// because their supervisors tolerate less than those of a queue.
  package static let all =
    points(
      of: .quorum, mayCrash: false, "ra_log_wal:complete_batch/1", "ra_log_wal:roll_over/1",
      "ra_log_segment_writer:append_to_segment/6", "ra_log_segment_writer:send_segments/4",
      "ra_log:handle_event/2", "ra_log:set_last_index/2", "ra_log:resend_from/2",
      "ra_log:update_release_cursor/5", "ra_server:evaluate_quorum/2",
      "ra_server:call_for_election/2", "ra_server:update_term_and_voted_for/3",
      "ra_snapshot:begin_accept/2", "rabbit_quorum_queue:become_leader/2")
    + points(
      of: .quorum, mayCrash: true, "rabbit_fifo:state_enter/2", "rabbit_fifo:handle_down/3",
      "rabbit_fifo:complete_and_checkout/6", "rabbit_fifo_client:resend_all_pending/1",
      "rabbit_fifo_client:settle/3")
    + points(
      of: .stream, mayCrash: true, "osiris_log:write_chunk/6", "osiris_log:accept_chunk/2",
      "osiris_log:init_offset_reader/3", "osiris_writer:notify_writers/3",
      "rabbit_stream_queue:resend_all/1")
    + points(
      of: .stream, mayCrash: false, "osiris_log:init_acceptor/3", "osiris_log:truncate_to/4",
      "osiris_log:init_data_reader/2", "rabbit_stream_coordinator:eval_listener/4")

  package let function: ErlangFunction
  package let queueType: QueueKind
  let mayCrash: Bool

  private static func points(of type: QueueKind, mayCrash: Bool, _ names: String...) -> [Self] {
    names.map { name in
      guard let function = ErlangFunction(name) else { preconditionFailure("\(name) is malformed") }
      return Failpoint(function: function, queueType: type, mayCrash: mayCrash)
    }
  }
}

/// Draws the failpoints of a scenario.
struct FailpointDraws {
  static let maxEpisodes = 12
  private static let percentOfRuns = 70
  private static let percentWithKill = 30
  /// In milliseconds. Many points are reached only during another fault.
  private static let timeout = 8_000
  private static let times = 3_000...40_000

  private let points: [Failpoint]
  private let actions: [FailpointAction]
  /// Whether the user has allowed nothing else.
  private let areOnlyFaults: Bool
  private var draws: Draws

  init(for draft: ScenarioDraft, on target: GenerationTarget, seed: UInt64) {
    draws = Draws(seed: seed, stream: .failpoints)
    areOnlyFaults = target.faults.allSatisfy { $0.has(.waitsForCall) || $0.isRestoring }
    let isWanted = draws.percent(Self.percentOfRuns) || areOnlyFaults
    actions = isWanted ? FailpointAction.allCases.filter { target.faults.contains($0.fault) } : []
    points = Failpoint.all.filter { draft.kinds.contains($0.queueType) }
  }

  /// The kill of a node and its start. It is drawn before other faults use up the run's boots.
  mutating func kill() -> FaultEpisode? {
    guard actions.contains(.kill), !points.isEmpty,
      draws.percent(Self.percentWithKill) || areOnlyFaults
    else { return nil }
    var episode = FaultEpisode()
    let timing = timing()
    let step = episode.add(fault(.kill, at: draws.pick(points)), timing)
    episode.end(step, timing.later(by: draws.uniform(1_000, Self.timeout)))
    return episode
  }

  /// Holds and crashes, one step each.
  mutating func episodes() -> [FaultEpisode] {
    let choices = actions.filter { $0 != .kill }.flatMap { action in
      points.filter { action == .hold || $0.mayCrash }.map { (action, $0) }
    }
    if choices.isEmpty { return [] }
    return (0..<draws.uniform(4, Self.maxEpisodes)).map { _ in
      let (action, point) = draws.pick(choices)
      var episode = FaultEpisode()
      episode.add(fault(action, at: point), timing())
      return episode
    }
  }

  private mutating func timing() -> StepTiming {
    .at(draws.uniform(Self.times.lowerBound, Self.times.upperBound))
  }

  /// A hold stays below the five seconds after which Erlang's calls time out.
  private mutating func fault(_ action: FailpointAction, at point: Failpoint) -> Fault {
    var options = FaultOptions().setting(.callTimeout, to: .milliseconds(Self.timeout))
    if action == .hold {
      let repeats = draws.percent(40)
      let hold = draws.logarithmic(20, repeats ? 300 : 2_000)
      options = options.setting(.holdTime, to: .milliseconds(hold))
        .setting(.repeatTime, to: .milliseconds(repeats ? draws.uniform(500, 3_000) : 0))
    }
    return .atCall(action, .random, point.function, options)
  }
}
