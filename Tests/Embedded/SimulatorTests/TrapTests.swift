import CTraps
import Testing

/// Overflows, and so traps, if `value` is `Int.max`.
private func survivesIncrement(of value: Int) -> Bool {
  var value = value
  let status = withUnsafeMutablePointer(to: &value) { pointer in
    stoat_catch_trap({ $0.assumingMemoryBound(to: Int.self).pointee += 1 }, pointer)
  }
  return status != 0
}

/// A trap is caught only inside a guarded call, and only for the thread that made the call.
@Suite struct TrapTests {
  @Test func eachThreadCatchesItsOwnTraps() async {
    await withTaskGroup(of: [Bool].self) { group in
      for _ in 0..<8 {
        group.addTask { (0..<200).map { survivesIncrement(of: $0 % 2 == 0 ? 0 : Int.max) } }
      }
      let expected: [Bool] = (0..<200).map { $0 % 2 == 0 }
      for await results in group { #expect(results == expected) }
    }
  }

  @Test func aTrapAfterAGuardedCallEndsTheProcess() async {
    await #expect(processExitsWith: .failure) {
      guard survivesIncrement(of: 0), !survivesIncrement(of: Int.max) else { return }
      preconditionFailure("outside a guarded call")
    }
  }
}
