import Environment

@testable import Raft

/// What a seed does to a group: loss, doubles, delay, disorder, crashes, partitions, replicas that
/// lose their disks, changes of membership, snapshots, transfers; and then nothing of it.
struct Weather {
  var group: Group
  /// Members that a message cannot go between, by sender and receiver.
  private var cuts: Set<[MemberID]> = []
  private var lastCommand = 0
  private var lastMember: UInt64
  /// How many of a thousand steps disturb the group; some faults are seen only in quiet weather.
  let wildness: Int
  /// How many of a thousand steps repair something; what lasts shows other faults.
  let care: Int
  private(set) var changes = 0

  init(members: Int, seed: UInt64, planted: PlantedRaftBugs = []) {
    var settings = RaftSettings()
    settings.electionTimeout = .milliseconds(40)
    settings.heartbeatInterval = .milliseconds(8)
    settings.restInterval = .milliseconds(100)
    settings.planted = planted
    settings.maximumEntriesOfMessage = 4
    settings.maximumEntriesInFlight = 16
    settings.maximumUncommittedEntries = 64
    settings.entriesKeptBehindSnapshot = 10
    settings.maximumBytesOfSnapshotPart = 16
    group = Group(members, seed: seed, settings: settings)
    lastMember = UInt64(members)
    wildness = [5, 20, 60][group.generator.index(of: 3)]
    care = [5, 20, 60][group.generator.index(of: 3)]
  }

  private mutating func draw(_ bound: Int) -> Int { group.generator.index(of: bound) }

  private mutating func anyone() -> Int { draw(group.replicas.count) }

  /// Lets `steps` things happen, and stops when something is wrong, or what is `expected` to be.
  mutating func blow(steps: Int, expected: Invariant? = nil) {
    for step in 0..<steps {
      if expected.map({ group.violations[$0] != nil }) ?? (group.violation != nil) { return }
      group.now = group.now + .microseconds(draw(1_000))
      switch draw(1_000) {
      case ..<wildness: disturb()
      case ..<(wildness + care): repair()
      case ..<200: tick()
      case ..<350: propose()
      case ..<550: persist()
      default: for _ in 0...(group.network.count / 16) { deliver() }
      }
      if step % 64 == 0 { group.checkLogs() }
    }
  }

  private mutating func persist() {
    let writers = group.replicas.indices.filter { !group.replicas[$0].pending.isEmpty }
    if !writers.isEmpty { group.persist(writers[draw(writers.count)], count: 1 + draw(4)) }
  }

  private mutating func deliver() {
    guard !group.network.isEmpty else { return persist() }
    if group.network.count > 300 { group.network.removeFirst(100) }
    let place = draw(4) == 0 ? draw(group.network.count) : 0
    let message = group.network[place]
    if draw(20) > 0 { group.network.remove(at: place) }
    if draw(20) == 0 || cuts.contains([message.from, message.to]) { return }
    pass(message)
  }

  /// To whom it is for, and sometimes to one that must see that it is not for him.
  private mutating func pass(_ message: RaftMessage<Int>) {
    let place = draw(50) == 0 ? anyone() : group.place(of: message.to)
    if let place { group.feed(.message(message), to: place) }
  }

  private mutating func tick() {
    for place in group.replicas.indices {
      if let due = group.replicas[place].node?.nextTick, due <= group.now {
        group.feed(.tick, to: place)
      }
    }
  }

  private mutating func propose() {
    guard let place = draw(10) == 0 ? anyone() : group.leader else { return }
    for _ in 0...draw(4) {
      lastCommand += 1
      _ = try? group.replicas[place].node?.propose(lastCommand, size: 8)
    }
    if draw(4) > 0 { group.flush(place) }
  }

  // MARK: - What is worse

  private mutating func disturb() {
    let place = draw(3) == 0 ? group.leader ?? anyone() : anyone()
    switch draw(15) {
    case ..<3: if group.replicas[place].node != nil { group.crash(place) }
    case 3: cut()
    case ..<7: group.takeSnapshot(place)
    case 7: transfer()
    case 8: hint(place)
    case 9: loseDisk(place)
    case 10: cutPower()
    default: changeMembership()
    }
  }

  /// All go down at once.
  private mutating func cutPower() {
    for place in group.replicas.indices where group.replicas[place].node != nil {
      group.crash(place)
    }
    restart()
  }

  private mutating func repair() {
    if draw(2) == 0 { cuts.removeAll() } else { restart() }
  }

  /// One that is down comes up with what its disk has.
  private mutating func restart() {
    let down = group.replicas.indices.filter {
      group.replicas[$0].node == nil && !group.replicas[$0].isGone
    }
    if !down.isEmpty { group.start(down[draw(down.count)]) }
  }

  /// Each direction by itself, or one member from all others.
  private mutating func cut() {
    let alone = group.replicas[anyone()].id
    let isSplit = draw(2) == 0
    for one in group.replicas.map(\.id) {
      for other in group.replicas.map(\.id) where one != other {
        let isCut = isSplit ? one == alone || other == alone : draw(3) == 0
        if isCut { cuts.insert([one, other]) }
      }
    }
  }

  private mutating func transfer() {
    guard let leader = group.leader else { return }
    let target = group.replicas[anyone()].id
    try? group.replicas[leader].node?.transferLeadership(to: target, at: group.now)
    group.flush(leader)
  }

  private mutating func hint(_ place: Int) {
    let peer = group.replicas[anyone()].id
    group.feed(draw(2) == 0 ? .connected(peer) : .disconnected(peer), to: place)
  }

  /// One disk at a time, of at least three that count, and none until the member that the last one
  /// belonged to is removed: no group promises to outlive more.
  private mutating func loseDisk(_ place: Int) {
    let replica = group.replicas[place]
    let memberships = group.replicas.filter { !$0.isGone }.flatMap(self.memberships)
      .filter { !$0.voters.isEmpty }
    let gone = group.replicas.filter(\.isGone).map(\.id)
    guard memberships.contains(where: { $0.voters.contains(replica.id) }),
      memberships.allSatisfy({ $0.voters.count > 2 && !gone.contains(where: $0.members.contains) })
    else { return }
    if replica.node != nil { group.crash(place) }
    group.replicas[place].isGone = true
    join()
  }

  /// Those that are in force for a replica, or may be after a crash.
  private func memberships(of replica: Replica) -> [Membership] {
    let disk = MembershipHistory(snapshot: replica.disk.snapshot, log: replica.disk.log)
    return [disk.latest] + (replica.node.map { [$0.membership] } ?? [])
  }

  /// An empty replica, which has to be added.
  private mutating func join() {
    lastMember += 1
    group.replicas.append(Replica(MemberID(lastMember)))
    group.start(group.replicas.count - 1)
  }

  /// Removes what is gone, adds what is new; else removes one that is well.
  mutating func changeMembership() {
    guard let place = group.leader, let leader = group.replicas[place].node else { return }
    let members = leader.membership.members
    let gone = members.first { id in group.replicas.contains { $0.id == id && $0.isGone } }
    let new = group.replicas.first { !$0.isGone && !leader.membership.voters.contains($0.id) }?.id
    let change: MembershipChange
    if let gone {
      change = .remove(gone)
    } else if let new {
      change = draw(2) == 0 && !members.contains(new) ? .addLearner(new) : .addVoter(new)
    } else if draw(4) == 0 {
      change = .remove(members[draw(members.count)])
    } else {
      return
    }
    if (try? group.replicas[place].node?.change(change, at: group.now)) != nil { changes += 1 }
    group.flush(place)
  }

  // MARK: - What must come afterwards

  /// With everybody up and nothing lost, a command must be applied by all members.
  mutating func calm() {
    cuts.removeAll()
    for _ in group.replicas { restart() }
    lastCommand += 1
    let end = group.now + .seconds(10)
    while group.now < end, group.violation == nil {
      group.now = group.now + .milliseconds(1)
      group.exchange()
      tick()
      guard let place = group.leader else { continue }
      if isDone(lastCommand, leader: place) { return }
      if group.now.nanoseconds / 1_000_000 % 50 == 0 {
        _ = try? group.replicas[place].node?.propose(lastCommand, size: 8)
        group.flush(place)
      }
    }
    group.fail(.progress, "no progress in a whole network")
  }

  private func isDone(_ command: Int, leader: Int) -> Bool {
    guard let index = group.truth.lastIndex(where: { $0.entry.content == .command(command) }),
      let membership = group.replicas[leader].node?.membership
    else { return false }
    return membership.members.allSatisfy { id in
      group.replicas.contains { $0.id == id && ($0.isGone || $0.applied.number > index) }
    }
  }
}
