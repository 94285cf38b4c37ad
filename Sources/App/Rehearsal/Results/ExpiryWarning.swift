import Configurations
import Environment
import Harness
import Judging
import Procedures

extension RehearsalPlan {
  /// Names the queues whose real TTL is shorter than the consumers' pause; the test cluster had a
  /// longer one.
  package func expiryWarning(after result: RehearsalResult) -> String? {
    guard let pause = result.runs.first?.account.total.consumerPause else { return nil }
    let expiring = whole.queues.filter { queue in
      let isPaused = procedure.route == .blueGreen || queue.moves || procedure.path.count > 1
      return isPaused && !queue.isRetryQueue && !queue.isTemporary
        && queue.settings["message-ttl"]?.integer.map { .milliseconds($0) < pause } == true
    }
    if expiring.isEmpty { return nil }
    return "Warning: these queues have a TTL below the consumers' pause, so your migration can "
      + "expire their messages: \(expiring.map(\.label).abridged). The rehearsal raised "
      + "their TTL."
  }
}
