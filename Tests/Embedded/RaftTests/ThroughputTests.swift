import Environment
import Glibc
import Testing

@testable import Raft

/// Three members in one process, with arrays as links and disks that take no time.
private struct Trio {
  var nodes: [RaftNode<Int>] = []
  var inboxes: [[RaftMessage<Int>]] = [[], [], []]
  var applied = 0
  private var actions: [RaftAction<Int>] = []

  init() {
    let ids = (0..<3).map { MemberID($0) }
    var state = RaftState<Int>()
    state.apply(.founding(ids))
    nodes = ids.map {
      RaftNode(id: $0, recovered: state, generator: SeededGenerator(seed: $0.number), at: .zero)
    }
    receive(.tick, at: 0, now: Instant.zero + .seconds(2))
    exchange()
  }

  mutating func receive(_ input: RaftInput<Int>, at place: Int, now: Instant = .zero) {
    var input = input
    while true {
      nodes[place].receive(input, at: now, into: &actions)
      var written: WriteNumber?
      for action in actions {
        switch action {
        case .send(let message): inboxes[Int(message.to.number)].append(message)
        case .write(let number, _): written = number
        case .apply(_, let entries): applied += entries.count
        default: break
        }
      }
      actions.removeAll(keepingCapacity: true)
      guard let written else { return }
      input = .persisted(upTo: written)
    }
  }

  mutating func exchange() {
    while let place = inboxes.firstIndex(where: { !$0.isEmpty }) {
      let messages = inboxes[place]
      inboxes[place].removeAll(keepingCapacity: true)
      for message in messages { receive(.message(message), at: place) }
    }
  }
}

@Suite("Throughput")
struct ThroughputTests {
  /// Prints what a proposal costs all three members together; asserts nothing about time.
  @Test("Proposals of a group of three", arguments: [1, 16, 256])
  func proposals(batch: Int) throws {
    var trio = Trio()
    let start = trio.applied
    let before = clock()
    let count = 65_536
    for first in stride(from: 0, to: count, by: batch) {
      for command in first..<(first + batch) { _ = try trio.nodes[0].propose(command, size: 8) }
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
