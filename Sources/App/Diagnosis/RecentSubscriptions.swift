import Environment
import Harness
import Judging
import Operations

/// A sign of `unannounced-leader`: the consumers whose last subscription was so recent when a node
/// was killed that the node had to apply it again after its restart.
struct RecentSubscriptions {
  /// Ra stores its last applied index at every tick of 5 s, in a file that it syncs every 5 s.
  private static let storingTime = Duration.seconds(10)

  private(set) var clients: Set<ClientID> = []
  /// A consumer that subscribes again is served, but its earlier deliveries stay unacked.
  private var hasAny = false

  init(of queue: QueueID, in events: [TimedEvent], under effects: FaultEffects) {
    let kills = effects.incidents.filter {
      $0.effect == .nodeKilled || $0.effect == .processCrashed && $0.isOfStorm
    }.map(\.from)
    for timed in events {
      guard case .invoked(let call) = timed.event, call.queue == queue,
        case .consume = call.action
      else { continue }
      if kills.contains(where: (timed.at...timed.at + Self.storingTime).contains) {
        clients.insert(call.client)
        hasAny = true
      } else {
        clients.remove(call.client)
      }
    }
  }

  func explain(_ stalls: [Witness]) -> Bool {
    hasAny && stalls.allSatisfy { $0.client.map(clients.contains) == true }
  }
}
