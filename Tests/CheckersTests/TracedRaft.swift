import Environment
import Harness

/// A Raft group of three that takes random steps and writes traces. It has whole logs, so it knows
/// which rules it has broken.
struct TracedRaft {
  enum Bug: CaseIterable {
    case ignoresLogs, votesTwice, forgetsVote, electsAlone, commitsAlone, commitsEarlierTerms
  }

  private struct Replica {
    var term = 0
    var vote: Int?
    /// The term of each entry.
    var log: [Int] = []
    var applied = 0
    /// Nil unless it leads.
    var matched: [Int]?
    var lines = ["queue\t0\t/\tquorum"]
  }

  private(set) var broken: Set<RaftFailure> = []
  private var replicas = [Replica(), Replica(), Replica()]
  private var leaders: [Int: Int] = [:]
  private var commits: [(term: Int, log: [Int])] = []
  private var random: SeededGenerator
  private var time = 0
  private let bug: Bug?

  /// It stops at the first step that breaks a rule.
  init(seed: UInt64, bug: Bug?) {
    self.bug = bug
    random = SeededGenerator(seed: seed)
    for node in 0..<3 { record("recover", on: node) }
    while time < 150, broken.isEmpty {
      time += 1
      let node = random.index(of: 3)
      let peer = (node + 1 + random.index(of: 2)) % 3
      switch (random.index(of: 8), replicas[node].matched != nil) {
      case (0, _): restart(node)
      case (1...2, false): elect(node, asking: peer)
      case (1...2, true): replicas[node].log.append(replicas[node].term)
      case (_, true): replicate(from: node, to: peer)
      default: break
      }
    }
  }

  var traces: [String] {
    replicas.map {
      "stoat-trace\t2\n" + ($0.lines + ["end"]).enumerated().map { "\($0)\t\($1)\n" }.joined()
    }
  }

  private mutating func record(
    _ kind: String, on node: Int, commit: Int? = nil, _ details: String = ""
  ) {
    let own = replicas[node]
    let numbers = [own.log.count, own.log.last ?? 0, commit ?? own.applied, own.applied, 0]
    let head = ["raft", "0", kind, "\(time)", "\(own.term)", own.vote.map { "n\($0 + 1)" } ?? ""]
    let fields: [[String]] = [head, numbers.map(String.init), ["n1,n2,n3", details, "."]]
    replicas[node].lines.append(fields.joined().joined(separator: "\t"))
  }

  private mutating func restart(_ node: Int) {
    replicas[node].matched = nil
    if bug == .forgetsVote, let vote = replicas[node].vote, vote != node {
      replicas[node].vote = nil
      broken.insert(.forgottenVote)
    }
    record("recover", on: node)
  }

  private mutating func follow(term: Int, on node: Int) {
    guard term > replicas[node].term else { return }
    replicas[node].term = term
    replicas[node].vote = nil
    replicas[node].matched = nil
    record("follower", on: node)
  }

  private mutating func elect(_ node: Int, asking voter: Int) {
    replicas[node].term += 1
    replicas[node].vote = node
    guard bug == .electsAlone || asks(node, voter) else { return }
    let own = replicas[node]
    if leaders.updateValue(node, forKey: own.term) != nil { broken.insert(.twoLeaders) }
    if commits.contains(where: { $0.term < own.term && !own.log.starts(with: $0.log) }) {
      broken.insert(.lostCommit)
    }
    // Without its votes in the trace, a lone leader shows only by what it breaks.
    record("leader", on: node, bug == .electsAlone ? "" : "2,3")
    replicas[node].matched = [0, 0, 0]
    replicas[node].log.append(own.term)
  }

  private mutating func asks(_ node: Int, _ voter: Int) -> Bool {
    let (term, log) = (replicas[node].term, replicas[node].log)
    follow(term: term, on: voter)
    record("vote_request", on: voter, "n\(node + 1),\(term),\(log.count),\(log.last ?? 0)")
    let own = replicas[voter]
    let isBehind = (log.last ?? 0, log.count) < (own.log.last ?? 0, own.log.count)
    guard own.term == term, !isBehind || bug == .ignoresLogs,
      own.vote == nil || bug == .votesTwice
    else { return false }
    if isBehind { broken.insert(.staleVote) }
    if own.vote != nil { broken.insert(.doubleVote) }
    if own.vote != voter { replicas[voter].vote = node }
    record("voted", on: voter)
    return true
  }

  private mutating func replicate(from node: Int, to peer: Int) {
    let own = replicas[node]
    guard replicas[peer].term <= own.term, var matched = own.matched else {
      return follow(term: replicas[peer].term, on: node)
    }
    follow(term: own.term, on: peer)
    let sent = Array(own.log.dropLast(random.index(of: 2)))
    if !replicas[peer].log.starts(with: sent) { replicas[peer].log = sent }
    (matched[node], matched[peer]) = (own.log.count, max(matched[peer], sent.count))
    replicas[node].matched = matched
    let index = matched.sorted()[bug == .commitsAlone ? 2 : 1]
    guard index > own.applied, own.log[index - 1] == own.term || bug == .commitsEarlierTerms else {
      return
    }
    let copies = matched.count { $0 >= index }
    if copies < 2 { broken.insert(.minorityCommit) }
    if own.log[index - 1] != own.term { broken.insert(.earlierTermCommit) }
    record("commit", on: node, commit: index, "\(copies),3")
    commits.append((own.term, Array(own.log.prefix(index))))
    for place in own.applied..<index {
      replicas[node].lines.append("other\t0\t\(place + 1)\t\(own.log[place])\t1\t1\t1\t\t{noop}")
    }
    replicas[node].applied = index
  }
}
