import Configurations
import Environment
import Harness
import Judging
import Procedures

extension RehearsalPlan {
  /// Names the queues outside the sample whose TTL is shorter than the consumers' pause.
  package func expiryWarning(after result: RehearsalResult) -> String? {
    guard let pause = result.runs.first?.account.total.consumerPause else { return nil }
    let tested = Set(topology.queues.map(\.label))
    let expiring = whole.queues.filter { queue in
      let isPaused = procedure.route == .blueGreen || queue.moves || procedure.path.count > 1
      return isPaused && !queue.isRetryQueue && !queue.isTemporary && !tested.contains(queue.label)
        && queue.settings["message-ttl"]?.integer.map { .milliseconds($0) < pause } == true
    }
    if expiring.isEmpty { return nil }
    return "Warning: these queues have a TTL below the consumers' pause, so your migration can "
      + "expire their messages: \(expiring.map(\.label).abridged). They were not in the "
      + "test cluster."
  }
}
