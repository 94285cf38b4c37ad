import Raft

/// How members of groups are driven, the council's and those of queues.
extension BrokerNode {
  /// How this node's members of groups behave.
  var raftSettings: RaftSettings {
    var settings = RaftSettings()
    settings.entriesKeptBehindSnapshot = configuration.logs.entriesBehindSnapshot
    settings.maximumEntriesOfMessage = configuration.logs.entriesOfMessage
    settings.maximumBytesOfSnapshotPart = configuration.logs.bytesOfSnapshotPart
    if let limit = configuration.logs.uncommittedEntries {
      settings.maximumUncommittedEntries = limit
    }
    settings.planted = configuration.planted.ofRaft
    return settings
  }

  mutating func drive(_ group: UInt32, _ input: RaftInput<[UInt8]>) {
    var actions: [RaftAction<[UInt8]>] = []
    if group == Self.councilGroup {
      metadata.council?.receive(input, at: now, into: &actions)
    } else if let place = hosted.replicas.place(of: group) {
      hosted.replicas[place].raft.receive(input, at: now, into: &actions)
    }
    observe(actions, of: group, after: input)
    carryOut(actions, of: group)
  }

  /// Hears what follows from what was asked of a member.
  mutating func flush(_ group: UInt32) {
    var actions: [RaftAction<[UInt8]>] = []
    if group == Self.councilGroup {
      metadata.council?.flush(at: now, into: &actions)
    } else if let place = hosted.replicas.place(of: group) {
      hosted.replicas[place].isDirty = false
      hosted.replicas[place].raft.flush(at: now, into: &actions)
    }
    observe(actions, of: group)
    carryOut(actions, of: group)
  }

  /// Lets a member ask for votes at once, if there is no leader.
  mutating func stand(_ group: UInt32) {
    var actions: [RaftAction<[UInt8]>] = []
    if group == Self.councilGroup {
      metadata.council?.stand(at: now, into: &actions)
    } else if let place = hosted.replicas.place(of: group) {
      hosted.replicas[place].raft.stand(at: now, into: &actions)
    }
    observe(actions, of: group)
    carryOut(actions, of: group)
  }

  private mutating func carryOut(_ actions: [RaftAction<[UInt8]>], of group: UInt32) {
    defer { wake(for: group) }
    for action in actions {
      switch action {
      case .send(let message):
        transitions.record(sent: message)
        guard let node = node(of: message.to) else { continue }
        if case .snapshotPart(let part) = message.body, part.offset == 0 {
          let peer = peers[Int(node)].name
          log(.info, "\(configuration.name) sends a snapshot of \(groupName(group)) to \(peer)")
        }
        post(.raft(group: group, message), to: node)
      case .write(let number, let write):
        let mark = record(write, of: group, last: withMember(of: group) { $0.last.index } ?? .zero)
        hold(.written(group: group, number), until: mark)
      case .apply(let first, let entries):
        memberChanges += 1
        if group == Self.councilGroup {
          applyCatalogue(entries, from: first)
        } else {
          apply(entries, from: first, to: group)
        }
      case .restore(let snapshot):
        memberChanges += 1
        if group == Self.councilGroup {
          restoreCatalogue(snapshot)
        } else {
          restore(snapshot, of: group)
        }
      case .standing(let standing):
        memberChanges += 1
        if group == Self.councilGroup {
          hear(standing)
        } else {
          hear(standing, of: group)
        }
      case .lostEntries(let member):
        guard let node = node(of: member) else { continue }
        log(.warning, "\(peers[Int(node)].name) has lost its data and is rejoining")
        post(.verdict(replica: member.number, isTrusted: false), to: node)
      }
    }
    if group == Self.councilGroup { reviewReadiness() }
  }

  private mutating func wake(for group: UInt32) {
    if group == Self.councilGroup {
      if let due = metadata.council?.nextTick { wake(at: due) }
    } else if let place = hosted.replicas.place(of: group) {
      wake(at: hosted.replicas[place].nextTick)
    }
  }

  /// Reads from this node's member of a group; nil if it has none.
  @inline(__always)
  func withMember<Value>(of group: UInt32, _ read: (ByteRaftNode) -> Value?) -> Value? {
    if group == Self.councilGroup { return metadata.council.flatMap(read) }
    return hosted.replicas.place(of: group).flatMap { read(hosted.replicas[$0].raft) }
  }

  /// The node that a member lives on, if it can be reached.
  func node(of member: MemberID) -> UInt32? {
    if member.number == own.replica { return number }
    return peers.firstIndex { $0.isUp && $0.hello?.replica == member.number }.map { UInt32($0) }
  }

  /// Tells all groups whether another node's member can be reached.
  mutating func tellGroups(_ input: RaftInput<[UInt8]>) {
    drive(Self.councilGroup, input)
    for id in hosted.replicas.map(\.id) { drive(id, input) }
  }

  /// Changes a group's membership by one step towards `wanted`; only its leader can.
  ///
  /// An unreachable member is removed first: the majority stays as it is, and one disk less counts
  /// for it. A reachable one stays for as long as the others would have no majority without it.
  func step(
    of raft: ByteRaftNode, towards wanted: [MemberID]
  ) -> MembershipChange? {
    guard raft.role == .leader else { return nil }
    let (voters, learners) = (raft.membership.voters, raft.membership.learners)
    let unwanted = (learners + voters).filter { !wanted.contains($0) }
    if let gone = unwanted.first(where: { node(of: $0) == nil }) { return .remove(gone) }
    for member in unwanted {
      let rest = voters.filter { $0 != member }
      let reachable = rest.filter { node(of: $0) != nil }
      if reachable.count > rest.count / 2 { return .remove(member) }
    }
    if let new = wanted.first(where: { !voters.contains($0) && !learners.contains($0) }) {
      return .addLearner(new)
    }
    let ready = raft.progress.first {
      learners.contains($0.member) && $0.index >= raft.committed
    }
    return ready.map { .addVoter($0.member) }
  }
}
