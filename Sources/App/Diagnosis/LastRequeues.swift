import Environment
import Harness
import Operations

/// A sign of `requeue-after-timeout`: a consumer's last settlement before its stall ended was a
/// requeue. An ack would have made the queue serve it again.
struct LastRequeues {
  private var settlements: [ClientID: [(at: Instant, isRequeue: Bool)]] = [:]

  init(in events: [TimedEvent]) {
    var clients: [SessionID: ClientID] = [:]
    for timed in events {
      switch timed.event {
      case .sessionOpened(let opening): clients[opening.session] = opening.client
      case .settled(let settlement):
        guard let client = clients[settlement.session] else { continue }
        settlements[client, default: []].append((timed.at, !settlement.kind.isFinal))
      default: break
      }
    }
  }

  func explain(_ stalls: [Witness]) -> Bool {
    !stalls.isEmpty
      && stalls.allSatisfy { stall in
        stall.client.flatMap { settlements[$0] }?.last { $0.at < stall.to }?.isRequeue == true
      }
  }
}
