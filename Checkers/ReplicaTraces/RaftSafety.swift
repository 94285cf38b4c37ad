import Environment
import Harness
import Operations

/// Checks the elections and commits of one log against the safety rules of Raft (Ongaro and
/// Ousterhout, 2014, section 5). Each violation rests on lines that are present, so a gap in a
/// trace causes none.
struct RaftSafety {
  /// The first of each kind, most serious first.
  var violations: [Witness] {
    RaftFailure.allCases.compactMap { failure in found.first { $0.raftFailure == failure } }
  }

  private var found: [Witness] = []
  private let queue: String
  /// The run's origin in Unix nanoseconds.
  private let origin: Int64

  /// Raft promises nothing of a replica whose data a fault has destroyed. `hasLostData` says
  /// whether that can have happened before an event. Without a `trace`, the events may be of
  /// several logs, and each is checked by itself.
  init(
    _ events: [RaftEvent], of queue: String, in trace: RaftTrace?, origin: Int64,
    hasLostData: (RaftEvent) -> Bool
  ) {
    self.queue = queue
    self.origin = origin
    for event in events where event.kind == .commit {
      checkCommit(event, after: trace?.election(of: event.term, by: event.node))
    }
    for event in events where event.kind == .change {
      checkChange(event, after: trace?.election(of: event.term, by: event.node))
    }
    // A leader resumes its term after a transfer has failed, and may have more members by then.
    var led: [NodeID: Int] = [:]
    for event in events {
      if [.recover, .follower].contains(event.kind) { led[event.node] = nil }
      guard event.kind == .leader, led.updateValue(event.term, forKey: event.node) != event.term
      else { continue }
      guard let votes = event.support, votes.count * 2 <= votes.voters else { continue }
      add(
        .minorityElection, event,
        "became leader of term \(event.term) with \(votes.count) of \(votes.voters) votes")
    }
    guard let trace else { return }
    let amnesiacTerms = trace.events.filter {
      [.voted, .leader].contains($0.kind) && hasLostData($0)
    }
    let firstUnsafeTerm = amnesiacTerms.map(\.term).min() ?? .max
    let commits = Self.lastCommits(among: trace.entries)
    let safeElections = trace.elections.filter { $0.term < firstUnsafeTerm }
    for election in safeElections { checkElection(election, in: trace) }
    checkLogs(of: safeElections, contain: commits)
    for install in trace.installs where firstUnsafeTerm == .max {
      checkMembers(after: install, in: trace)
    }
    for replica in trace.replicas { checkVotes(of: replica, hasLostData: hasLostData) }
  }

  /// The last entry that each term's leader applied.
  private static func lastCommits(among entries: [AppliedEntry]) -> [AppliedEntry] {
    var last: [AppliedEntry] = []
    for entry in entries where entry.isCommittedByItsLeader {
      if last.last?.term == entry.term { last.removeLast() }
      last.append(entry)
    }
    return last.grouped(by: \.term).compactMap(\.last)
  }

  private mutating func add(_ failure: RaftFailure, _ event: RaftEvent, _ text: String) {
    let at = Instant(unixMilliseconds: event.unixMilliseconds, origin: origin)
    var witness = Witness(from: at, to: at, text: WitnessText("in \(queue), \(event.node) \(text)"))
    witness.raftFailure = failure
    found.append(witness)
  }

  /// Finds the first leader that lacks a commit of an earlier term. `elections` are in the order of
  /// their terms, and `commits` has the last of each term.
  private mutating func checkLogs(of elections: [RaftEvent], contain commits: [AppliedEntry]) {
    var later = commits.sorted { $0.term < $1.term }[...]
    var (highestIndex, highestTerm) = (Int.min, Int.min)
    for election in elections {
      while let commit = later.first, commit.term < election.term {
        (highestIndex, highestTerm) = (max(highestIndex, commit.index), commit.term)
        later.removeFirst()
      }
      let last = election.last
      guard last.index < highestIndex || last.term < highestTerm,
        let lost = commits.first(where: {
          $0.term < election.term && (last.index < $0.index || last.term < $0.term)
        })
      else { continue }
      return add(
        .lostCommit, election,
        "became leader of term \(election.term) with a log that ended at \(last), but "
          + "\(lost.node) had committed index \(lost.index) in term \(lost.term)")
    }
  }

  private mutating func checkElection(_ election: RaftEvent, in trace: RaftTrace) {
    let elected = "became leader of term \(election.term)"
    if let other = trace.election(of: election.term), other.node != election.node {
      add(.twoLeaders, election, "\(elected), and so did \(other.node)")
    }
    if let change = trace.membership(before: election), change.members != election.members {
      add(
        .staleMembers, election,
        "\(elected) with the members \(election.members.joined(separator: ", ")), but index "
          + "\(change.index) had changed them to \(change.members.joined(separator: ", "))")
    }
  }

  /// A snapshot has the members at the time of writing, which may be later than its index, but not
  /// than the term in which it is sent.
  private mutating func checkMembers(after install: RaftEvent, in trace: RaftTrace) {
    guard let change = trace.membership(upTo: install.appliedIndex),
      !trace.changes[trace.changes.firstPlace(notBefore: { $0.entry.index < change.index })...]
        .contains(where: { $0.entry.term <= install.term && $0.members == install.members })
    else { return }
    add(
      .staleMembers, install,
      "had the members \(install.members.joined(separator: ", ")) after a snapshot, but index "
        + "\(change.index) had changed them to \(change.members.joined(separator: ", "))")
  }

  private mutating func checkCommit(_ commit: RaftEvent, after election: RaftEvent?) {
    let committed = "committed index \(commit.commitIndex) in term \(commit.term)"
    if let election, commit.commitIndex <= election.last.index {
      add(.earlierTermCommit, commit, "\(committed), before any entry of that term")
    } else if let copies = commit.support, copies.count * 2 <= copies.voters {
      add(
        (copies.count + commit.outdatedAcks) * 2 > copies.voters ? .outdatedAck : .minorityCommit,
        commit,
        "\(committed) when \(copies.count) of \(copies.voters) voters had reported it as written")
    }
  }

  /// Two changes that are pending together can leave two majorities without a common member. A new
  /// leader rules out its predecessors' changes by committing an entry of its own term.
  private mutating func checkChange(_ change: RaftEvent, after election: RaftEvent?) {
    let changed =
      "changed the members in term \(change.term), at commit index \(change.commitIndex)"
    if let previous = change.previousChange, previous.term == change.term,
      previous.index > change.commitIndex
    {
      add(.earlyChange, change, "\(changed), before the change at index \(previous.index)")
    } else if let election, change.commitIndex <= election.last.index {
      add(.earlyChange, change, "\(changed), before any entry of that term")
    }
  }

  private mutating func checkVotes(of replica: [RaftEvent], hasLostData: (RaftEvent) -> Bool) {
    var vote: RaftEvent.Request?
    for (before, event) in zip(replica, replica.dropFirst()) {
      if event.kind == .recover, hasLostData(event) {
        vote = nil
      } else if event.term < before.term {
        add(.forgottenVote, event, "went back from term \(before.term) to term \(event.term)")
      } else if let vote, vote.term == event.term, event.vote.isEmpty {
        add(
          .forgottenVote, event,
          "voted for \(vote.candidate) in term \(vote.term), and later had no vote")
      }
      if event.kind == .leader, event.vote == "\(event.node)" {
        if let vote, vote.term == event.term, vote.candidate != event.vote {
          add(.doubleVote, event, "led term \(vote.term), after voting for \(vote.candidate)")
        }
        vote = RaftEvent.Request(candidate: event.vote, term: event.term, last: event.last)
      } else if event.kind == .voted, event.vote.isEmpty {
        add(.forgottenVote, event, "voted in term \(event.term), and did not record it")
      } else if event.kind == .voted, event.vote == "\(event.node)" {
        add(.doubleVote, event, "voted for a rival in term \(event.term), after voting for itself")
      }
      guard event.kind == .voted, before.kind == .voteRequest, let request = before.request else {
        continue
      }
      let voted = "voted for \(request.candidate) in term \(request.term)"
      if request.term < before.term {
        add(.forgottenVote, event, "\(voted), when it was already in term \(before.term)")
      }
      if request.last < before.last {
        add(
          .staleVote, event,
          "\(voted), whose log ended at \(request.last), before its own \(before.last)")
      }
      if let vote, vote.term == request.term, vote.candidate != request.candidate {
        add(.doubleVote, event, "\(voted), after voting for \(vote.candidate)")
      }
      vote = request
    }
  }
}
