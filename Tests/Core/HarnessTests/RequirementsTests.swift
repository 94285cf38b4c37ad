import Harness
import Operations
import Testing

/// What users may change of what a run requires, and what plans keep of it.
@Suite struct RequirementsTests {
  private static func queue(_ id: UInt32, _ kind: QueueKind, deadLetters: UInt32? = nil)
    -> QueuePlan
  {
    var queue = QueuePlan(
      id: QueueID(id), name: "q\(id)", kind: kind,
      mirroring: Mirroring(replicas: 0, syncMode: .automatic, promoteOnFailure: .always),
      groupSize: 0, options: QueueOptions(deadLetters: deadLetters.map { QueueID($0) }),
      required: [])
    queue.requirements = .usual(of: kind, isFaulted: true)
    return queue
  }

  @Test func aGuaranteeIsRequiredOfAllOrOfOneKind() {
    var queues = [Self.queue(0, .mirrored), Self.queue(1, .quorum)]
    queues.apply(RequirementChange(kind: nil, guarantee: .exclusiveHold, isRequired: true))
    #expect(queues.allSatisfy { $0.required.contains(.exclusiveHold) })
    queues.apply(RequirementChange(kind: .quorum, guarantee: .channelOrder, isRequired: true))
    #expect(!queues[0].required.contains(.channelOrder))
    #expect(queues[1].required.contains(.channelOrder))
    #expect(!queues[1].claimed.contains(.channelOrder))
    queues.apply(RequirementChange(kind: .quorum, guarantee: .channelOrder, isRequired: false))
    #expect(!queues[1].requirements.concern(.channelOrder))
    queues.apply(RequirementChange(kind: nil, guarantee: .atLeastOnce, isRequired: false))
    #expect(queues.allSatisfy { !$0.required.contains(.atLeastOnce) })
  }

  /// Nobody publishes to a queue for dead letters, and only a queue that has one promises anything
  /// of it.
  @Test func aQueueForDeadLettersIsNotAskedForWhatItCannotShow() {
    var queues = [Self.queue(0, .quorum, deadLetters: 1), Self.queue(1, .quorum)]
    queues[1].requirements = Requirements()
    for guarantee in [Guarantee.atLeastOnce, .deadLetters, .integrity] {
      queues.apply(RequirementChange(kind: nil, guarantee: guarantee, isRequired: true))
    }
    #expect(queues[0].required.contains(.deadLetters))
    #expect(queues[1].required == [.integrity])
  }

  /// Brokers that fail by themselves are like those that somebody made fail.
  @Test func whatIsClaimedOfCalmIsDroppedWithoutIt() {
    for kind in QueueKind.defaults {
      var queue = Self.queue(0, kind)
      queue.requirements = .usual(of: kind, isFaulted: false)
      queue.claimed.append(.integrity)
      queue.dropClaimsOfCalm()
      let always = Requirements.usual(of: kind, isFaulted: true)
      #expect(queue.claimed == always.claimed + [.integrity])
      #expect(queue.required == always.required)
    }
  }

  @Test func aPlanKeepsWhatIsClaimed() throws {
    var plan = Samples.plan
    #expect(!plan.canonicalText.contains("\"claimed\""))
    plan.queues[0].claimed = [.prefetch]
    #expect(plan.canonicalText.contains("\"claimed\""))
    #expect(try TestPlan(parsing: plan.canonicalText) == plan)
  }
}
