import Broker

/// What a test's probe is told while a cluster runs. The probe may read the cluster, but must not
/// change it.
enum ProbeEvent {
  case clientWrote([UInt8], SimulatedConnection)
  case clientRead(ArraySlice<UInt8>, SimulatedConnection)
  case step(ObservedStep, SimulatedNode)
  /// The node's process is about to end.
  case stopping(SimulatedNode)
  /// The run is over, and the nodes still have their state.
  case finished
}

typealias ClusterProbe = (ProbeEvent, SimulatedCluster) -> Void
