import Environment
import Harness
import Operations

/// Finds the evidence that the replicas of one log were in the situation that a rule exists for.
struct RaftSituations {
  let trace: RaftTrace

  /// Nil if the traces do not show it.
  func evidence(of rule: ReplicationRule) -> String? {
    switch rule {
    case .laggingCandidate:
      request { $0.last.term == $1.last.term && $0.last.index < $1.appliedIndex }
    case .longerOlderLog: request { $0.last.term < $1.last.term && $0.last.index > $1.last.index }
    case .staleLeader: staleLeader
    case .oneVote: afterVote(secondRequest)
    case .durableVote: restartAfterVote
    case .logMatching: replacedTail
    case .inheritedEntries: inheritedEntries
    case .durableCommit: onlySyncedCopy
    case .snapshotInstall:
      trace.installs.first.map { "\($0.node) installed a snapshot at index \($0.appliedIndex)" }
    case .snapshotUnacked: restoredSnapshot(with: "unacked", \.hasUnacked)
    case .snapshotRequeued: restoredSnapshot(with: "requeued", \.hasRequeued)
    case .changedMembers: electionAfterChange
    case .nonVoter: nonVoterAhead
    case .duplicateResend: resend(acceptedIs: <, "as a duplicate of")
    case .publishGap: resend(acceptedIs: >, "after a gap, and resent at")
    case .lostConsumer:
      trace.log.contains { $0.nodes(of: "down") != nil }
        ? "the log reported clients as down, and messages were redelivered" : nil
    case .noLocalReplica: returningClients
    case .mirrorPromotion, .mirrorSync: nil
    }
  }

  /// A request that the voter had to decide by the logs, because its term was not too old.
  private func request(where matches: (RaftEvent.Request, RaftEvent) -> Bool) -> String? {
    for voter in trace.events {
      guard let request = voter.request, request.term >= voter.term, matches(request, voter) else {
        continue
      }
      let ballot = voter.kind == .voteRequest ? "vote" : "pre-vote"
      return "\(request.candidate) asked for a \(ballot) at \(request.last), when \(voter.node) "
        + "was at \(voter.last)"
    }
    return nil
  }

  private var staleLeader: String? {
    trace.events.first { $0.kind == .staleLeader && $0.details.count == 2 }.map {
      "\($0.details[0]) sent entries of term \($0.details[1]) to \($0.node) in term \($0.term)"
    }
  }

  /// Something that happened to a voter later in the term of its vote.
  private func afterVote(_ describe: (_ vote: RaftEvent, RaftEvent) -> String?) -> String? {
    for replica in trace.replicas {
      for (place, vote) in replica.enumerated() where vote.kind == .voted {
        let later = replica[place...].prefix { $0.term == vote.term }
        if let text = later.compactMap({ describe(vote, $0) }).first {
          return "\(vote.node) voted in term \(vote.term), and \(text)"
        }
      }
    }
    return nil
  }

  /// A replica that starts a pre-vote stores its own name over its vote, so that shows nothing.
  private var restartAfterVote: String? {
    afterVote { vote, event in
      event.kind == .recover && ["", vote.vote].contains(event.vote)
        ? "restarted in that term" : nil
    }
  }

  private func secondRequest(after vote: RaftEvent, to voter: RaftEvent) -> String? {
    guard voter.kind == .voteRequest, let request = voter.request, request.term == voter.term,
      request.last >= voter.last, request.candidate != vote.vote
    else { return nil }
    return "was then asked by \(request.candidate), whose log was up to date"
  }

  private var replacedTail: String? {
    lazy var applied = Dictionary(grouping: trace.entries, by: \.node).mapValues {
      Set($0.map(\.index))
    }
    for event in trace.events where event.last.index > event.appliedIndex {
      guard let entry = trace.entry(at: event.last.index), entry.term > event.last.term,
        applied[event.node]?.contains(entry.index) == true
      else { continue }
      return "\(event.node) had \(event.last), and later applied that index from term \(entry.term)"
    }
    return nil
  }

  private var inheritedEntries: String? {
    trace.elections.first {
      $0.commitIndex < $0.last.index && trace.entry(at: $0.last.index + 1)?.term == $0.term
    }.map {
      "\($0.node) became leader of term \($0.term) with \($0.last), and commit index "
        + "\($0.commitIndex)"
    }
  }

  /// A leader lost entries that a follower kept, and the next leader was elected without them.
  private var onlySyncedCopy: String? {
    let startsByTerm = Dictionary(grouping: trace.events.filter { $0.kind == .recover }, by: \.term)
    for (old, new) in zip(trace.elections, trace.elections.dropFirst()) {
      let starts = startsByTerm[old.term] ?? []
      guard let leader = starts.first(where: { $0.node == old.node }),
        let copy = starts.first(where: { $0.last > max(leader.last, new.last) })
      else { continue }
      return "the leader \(old.node) kept its log only to index \(leader.last.index), and "
        + "\(new.node) was elected before \(copy.node) returned with \(copy.last)"
    }
    return nil
  }

  private func restoredSnapshot(with kind: String, _ hasMessages: (RaftEvent) -> Bool) -> String? {
    let restored =
      trace.installs + trace.events.filter { $0.kind == .recover && $0.appliedIndex > 0 }
    return restored.first(where: hasMessages).map {
      "\($0.node) restored a snapshot of index \($0.appliedIndex) that had \(kind) messages"
    }
  }

  private var nonVoterAhead: String? {
    trace.events.first { $0.nonVotersAhead > 0 }.map {
      "a non-voter acked entries before \($0.node) committed index \($0.commitIndex) in term "
        + "\($0.term)"
    }
  }

  private var electionAfterChange: String? {
    for (old, new) in zip(trace.elections, trace.elections.dropFirst()) {
      guard let change = trace.membership(before: new), change.members != old.members else {
        continue
      }
      return "\(new.node) was elected in term \(new.term), after index \(change.index) had changed "
        + "the members to \(change.members.joined(separator: ", "))"
    }
    return nil
  }

  private func resend(acceptedIs matches: (Int, Int) -> Bool, _ words: String) -> String? {
    for case (let entry, let accepted?) in trace.ignoredEnqueues
    where matches(accepted, entry.index) {
      return "\(entry.command) was ignored at index \(entry.index) \(words) index \(accepted)"
    }
    return nil
  }

  /// A queue monitors only the nodes of its clients.
  private var returningClients: String? {
    let members = Set(trace.events.flatMap(\.members))
    for entry in trace.log {
      guard let node = entry.nodes(of: "nodeup")?.first, !members.contains(node),
        trace.log.contains(where: { $0.index < entry.index && $0.nodes(of: "nodedown") == [node] })
      else { continue }
      return "\(node) had clients but no replica, and reconnected at index \(entry.index)"
    }
    return nil
  }
}
