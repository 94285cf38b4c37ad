package import Broker
package import Harness

extension NodeConfiguration.PartitionHandling {
  /// Nil for `pause_if_all_down`, which the embedded broker does not implement.
  package init?(_ planned: Harness.PartitionHandling) {
    switch planned {
    case .ignore: self = .ignore
    case .pauseMinority: self = .pauseMinority
    case .autoheal: self = .autoheal
    case .pauseIfAllDown: return nil
    }
  }
}
