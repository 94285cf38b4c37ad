import Environment
import Glibc
import TestNeeds
import Testing

@testable import Raft
@testable import RaftModels

@Suite("Throughput")
struct ThroughputTests {
  /// Prints what a proposal costs all three members together; asserts nothing about time.
  @Test("Proposals of a group of three", .needs(.time, gate: .extended), arguments: [1, 16, 256])
  func proposals(batch: Int) throws {
    var trio = Trio()
    let start = trio.applied
    let before = clock()
    let count = 65_536
    for first in stride(from: 0, to: count, by: batch) {
      try trio.propose(first..<(first + batch))
      trio.receive(.tick, at: 0)
      trio.exchange()
      if first % 4_096 == 0 {
        for place in 0..<3 {
          trio.nodes[place].snapshotTaken(at: trio.nodes[place].committed, state: [])
        }
      }
    }
    let seconds = Double(clock() - before) / Double(CLOCKS_PER_SEC)
    print("batches of \(batch): \(Int(Double(count) / seconds)) proposals/s of processor time")
    #expect(trio.applied - start >= 3 * count - 2 * batch)
  }
}
