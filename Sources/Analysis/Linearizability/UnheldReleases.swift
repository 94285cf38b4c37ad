/// Finds releases by a process that does not hold the lock.
///
/// The `mutex` model accepts them, so they can hide two simultaneous holders. In a history without
/// them, `mutex` and `owner-mutex` agree.
enum UnheldReleases {
  /// A warning that names the first such release, or nil if there is none.
  ///
  /// `operations` are in invocation order. If the lock is held initially, the first process that
  /// releases it without an acquire is taken to be its holder.
  static func warning(
    in operations: [ConcurrentOperation<Lock.Operation>], isHeldInitially: Bool,
    site: (Int) -> CallSite
  ) -> String? {
    var holders: Set<Int64> = []
    var unheld: [ConcurrentOperation<Lock.Operation>] = []
    for call in operations {
      let process = site(call.number).process
      if call.operation == .acquire {
        holders.insert(process)
      } else if !holders.contains(process) {
        unheld.append(call)
      } else if call.to != nil {
        holders.remove(process)
      }
    }
    let releases = unheld.dropFirst(isHeldInitially ? 1 : 0)
    guard let example = releases.first(where: { $0.to != nil }) ?? releases.first else {
      return nil
    }
    let place = site(example.number)
    let verb = example.to == nil ? "may have released" : "released"
    let total = releases.count > 1 ? " (\(releases.count) such releases)" : ""
    return "Process \(place.process) \(verb) the lock on \(place.lines) without holding it"
      + "\(total). The mutex model lets any process release the lock; use --model owner-mutex if "
      + "only the holder may."
  }
}
