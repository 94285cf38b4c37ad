import Broker
import BrokerAdapter
import Coverage
import Harness
import Operations

extension SimulatedCluster {
  /// What the simulator and all processes of its nodes have counted.
  var situations: Situations {
    var counts = TransitionCounts()
    for node in ids {
      counts.merge(host(node).pastTransitions)
      if let process = host(node).process { counts.merge(process.ask { $0.transitionCounts }) }
    }
    var all = reach
    for (transition, name) in Self.transitionNames { all.record(name, count: counts[transition]) }
    return all
  }

  private static let transitionNames = Transition.allCases.map { ($0, SituationName($0)) }
}
