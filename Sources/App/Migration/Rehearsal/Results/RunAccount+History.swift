import Applications
import Environment
import Harness
import Judging
import Operations
import Procedures
import RecordingProxy

extension RunAccount {
  /// Adds only figures and words to what the checkers have decided.
  init(_ judged: Judged, _ losses: ApplicationLosses, _ audit: MigrationAudit) {
    let (record, run) = (audit.record, judged.run)
    self.init(
      steps: record.steps.map { ($0.name, $0.at.milliseconds) },
      end: (record.endedAt ?? .zero + judged.length).milliseconds)
    let all = run.application?.findings ?? []
    verdict = judged.verdict
    findings = all
    hasCaveats =
      !record.changes.isEmpty || all.contains(where: \.isAccepted)
      || record.resumed.contains(where: \.offersAcceptance)
    isResumable = record.failures.allSatisfy(\.offersAcceptance)
    countTraffic(of: audit)
    count(losses.missing, despite: all.filter(\.isAccepted))
    faults = run.faultCourses.compactMap {
      sentence(about: $0, clusterSize: judged.plan.cluster.nodes)
    }
    func text(of finding: ApplicationFinding) -> String {
      if finding.kind.isAboutMigration { return finding.example }
      let subject =
        record.hasOwnClients ? "the clients" : run.application?.label(of: finding.program)
      return "\(finding.clause(naming: subject ?? "")) (\(finding.example))"
    }
    notes =
      record.resumed.map {
        "The script stopped in the step \($0.lastStep), and was resumed: \($0.error ?? "")"
      } + all.filter(\.isAccepted).map { "Accepted: \(text(of: $0))." }
    notes += record.changes.prefix(20).map { "With your files, \($0)." }
    if record.changes.count > 20 {
      notes.append("The run's apps/record.json lists all \(record.changes.count) changed settings.")
    }
    notes += run.timeline.unexplainedCrashes(ofQueuesAndChannels: false).prefix(5).map {
      "A node logged a crash outside its queues and channels: \($0)."
    }
    problems = all.filter { $0.verdict == .invalid }.map(text) + undrainedQueues(in: run)
    let unknown = all.filter { $0.verdict == .unknown }
    doubts = unknown.map(text) + run.doubts.filter { !unknown.map(\.doubt).contains($0) }
    guard verdict != .valid, total.lost == 0, problems.isEmpty, doubts.isEmpty else { return }
    let reasons = run.queues.flatMap { queue in
      queue.deciding.compactMap(queue.finding).filter { $0.judgement != .held }.map {
        "\($0.guarantee.rawValue) of \(queue.description.name): \($0.judgement.reason)"
      }
    }
    if verdict == .invalid { problems = reasons } else { doubts = reasons }
  }

  private mutating func countTraffic(of audit: MigrationAudit) {
    for message in audit.messages {
      count(
        sentAt: message.publishedAt.milliseconds, isConfirmed: message.isConfirmed,
        duplicates: message.duplicates, reordered: message.isReordered ? 1 : 0)
    }
    for acks in audit.acks.grouped(by: \.queue) {
      measure(\.consumerPause, between: acks.map(\.at.milliseconds).sorted())
    }
    let streams = audit.messages.grouped {
      [Int($0.queue.rawValue), $0.program, $0.isByName ? 1 : 0]
    }
    // What a consumer publishes while it handles messages has no steady rate.
    for stream in streams where stream.count(where: \.isOfConsumer) * 2 <= stream.count {
      measure(
        stream[0].isByName ? \.namedPublisherPause : \.publisherPause,
        between: stream.compactMap(\.answeredAt?.milliseconds).sorted())
    }
  }

  private mutating func count(
    _ missing: [ApplicationLosses.MissingMessage], despite accepted: [ApplicationFinding]
  ) {
    let lost = missing.filter { message in
      message.isConfirmed && message.finding?.isLoss != false
        && !accepted.contains { $0.kind == message.finding }
    }
    let groups = lost.grouped {
      [$0.lostIn, $0.queue, "\($0.isByName)", $0.finding?.rawValue ?? ""]
    }
    for alike in groups {
      let first = QueueName(qualified: alike[0].queue).label
      addLoss(
        in: QueueName(qualified: alike[0].lostIn).label,
        route: alike[0].isByName ? "by name to " + first : "through an exchange to " + first,
        sentAt: alike.map(\.publishedAt.milliseconds), cause: alike[0].finding)
    }
  }

  /// Nil for an upgrade, a repair, and what only accompanies a partition.
  private func sentence(about course: FaultCourse, clusterSize: Int) -> String? {
    let verbs = [FaultKind.kill.rawValue: "Killed", FaultKind.isolate.rawValue: "Isolated"]
    guard course.isProved, let verb = verbs[course.step.name], let node = course.nodes.first,
      let time = course.began
    else { return nil }
    let cluster = node.rawValue > clusterSize ? ", of the new cluster," : ""
    return "\(verb) \(node)\(cluster) in the step \(steps[step(at: time.milliseconds)].step)."
  }

  private func undrainedQueues(in run: RunJudgement) -> [String] {
    let names = run.queues.filter { $0.finding(.eventualDrain)?.judgement == .violated }
      .map { QueueName(qualified: $0.description.name).label }
    if names.isEmpty { return [] }
    return [
      "messages that no consumer could get were left in these queues or their holding queues: "
        + names.abridged
    ]
  }
}

extension Instant {
  fileprivate var milliseconds: Int { Int(nanoseconds / 1_000_000) }
}
