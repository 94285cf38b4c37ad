/// How sure it must be that a queue can serve a node's clients for that node to count as healthy.
package enum HealthStandard: Sendable {
  /// No fault in force can cause a timeout, and the queue has a majority wherever its members are.
  case certain
  /// It may be able to: the faults in force only delay traffic or change a clock, and the nodes
  /// that are down need not be its members.
  case possible
  /// As `certain`, but without any delay in force, and with a member on every node.
  case beforeRules4
}
