/// What tells the known causes of a missed route apart.
package enum RouteTrait: Hashable, Sendable {
  /// A binding that differs only in its arguments was removed while this one was in force.
  case siblingUnbound
  /// The queue is transient, and its subscription began before a partition.
  case transientAfterPartition
}
