import Locks

/// An address of a host that is kept from others; given back by `release`, at the latest when the
/// program ends that listens there.
package final class AddressClaim: Sendable {
  private let giveBack: Lock<(@Sendable () async -> Void)?>

  /// A claim that `giveBack` ends.
  package init(_ giveBack: @escaping @Sendable () async -> Void) {
    self.giveBack = Lock(giveBack)
  }

  /// Gives the address back; the second time does nothing.
  package func release() async {
    let giveBack = giveBack.withLock { $0.take() }
    await giveBack?()
  }
}
