import Environment

@testable import Raft

/// Three members in one process, with arrays as links and disks that take no time.
struct Trio {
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

  mutating func propose(_ commands: Range<Int>) throws {
    for command in commands { _ = try nodes[0].propose(command, size: 8) }
  }

  mutating func exchange() {
    while let place = inboxes.firstIndex(where: { !$0.isEmpty }) {
      let messages = inboxes[place]
      inboxes[place].removeAll(keepingCapacity: true)
      for message in messages { receive(.message(message), at: place) }
    }
  }
}
