import Environment
package import Operations

extension TestPlan {
  /// An upper bound for the properties of a test message, which quorum queues count as its bytes.
  package static let propertyBytes = 256

  /// What the checkers allow, for each queue with a dropping policy or a relevant client choice.
  package var queueAllowances: [QueueAllowance] {
    // An application chooses per message, so its losses are explained one by one.
    if application != nil { return [] }
    return queues.map { allowance(of: $0) }.filter {
      $0.canLose || $0.resendsUnconfirmed || $0.policy.rejectsPublishes || $0.retention != nil
    }
  }

  /// The queues that may lose a dead letter on its way, with the limits at which they dead-letter.
  /// A plan that asks for `dead-letters` allows no such loss.
  package var atMostOnceSources: [QueueAllowance] {
    queues.filter { $0.deadLettersAtMostOnce && !$0.requirements.concern(.deadLetters) }.map {
      var source = allowance(of: $0)
      source.policy = $0.dropPolicy
      return source
    }
  }

  private func allowance(of queue: QueuePlan) -> QueueAllowance {
    let group = self.group(of: queue.id)
    let traffic = group.traffic
    var policy = queue.dropPolicy
    if queue.options.deadLetters != nil {
      policy.messageTTL = nil
      policy.deliveryLimit = nil
      if policy.dropsHead { policy = DropPolicy() }
    }
    // Nobody retries an at-most-once dead letter that a full queue rejects, so that is a drop too.
    let sources = queues.filter { $0.options.deadLetters == queue.id }
    if policy.rejectsPublishes, sources.contains(where: { !$0.options.deadLettersSurely }) {
      policy.overflow = .dropHead
    }
    var allowance = QueueAllowance(queue: queue.id, policy: policy)
    let overhead = queue.kind == .quorum ? Self.propertyBytes : 0
    let largestBody = queue.usage?.largestBody ?? Self.largestBody(of: group.workload)
    allowance.largestMessage = largestBody.map { $0 + overhead }
    allowance.isEmptiedByOperator = queue.usage?.isEmptied == true
    allowance.keepsOrder = queue.usage?.marks.priorities ?? 0 < 2
    allowance.acknowledgesAutomatically = traffic.acknowledgesAutomatically
    allowance.isTransient = traffic.isTransient && !queue.kind.usesMajority
    let smallest = group.workload.settings.entries.first { $0.name == "payload-min-bytes" }
    allowance.retention = StreamRetention(
      queue, largestBody: allowance.largestMessage, smallestBody: smallest.map { Int($0.value) })
    allowance.resendsUnconfirmed = traffic.resendsUnconfirmed
    allowance.partitionsStopNodes = cluster.partitionHandling != .ignore
    allowance.detectionTime = cluster.netTick * 2
    allowance.clockSkew = schedule.clockSpread
    return allowance
  }

  /// Nil for a workload that chooses its own body sizes.
  private static func largestBody(of workload: WorkloadPlan) -> Int? {
    let sizes = workload.settings.entries.filter {
      $0.name == "payload-min-bytes" || $0.name == "payload-max-bytes"
    }
    return sizes.map { max(MessageBody.minimumBytes, Int(clamping: $0.value)) }.max()
  }

  /// One sentence for each loss or duplicate that the policies and client choices allow.
  package var allowances: [String] {
    let traffic = combinedTraffic()
    var rules: [(text: String, kinds: [QueueKind])] = []
    // The limits of a queue with behaviours are listed with those.
    for queue in queues where group(of: queue.id).queues.allSatisfy({ queues[$0].usage == nil }) {
      for text in allowance(of: queue).policy.sentences {
        let place = rules.firstIndex { $0.text == text } ?? rules.count
        if place == rules.count { rules.append((text, [])) }
        if !rules[place].kinds.contains(queue.kind) { rules[place].kinds.append(queue.kind) }
      }
    }
    var sentences = rules.map { rule in
      let names = rule.kinds.map(\.displayName)
      let parts = [names.dropLast().joined(separator: ", "), names.last ?? ""]
      return "In \(parts.filter { !$0.isEmpty }.joined(separator: " and ")) queues, \(rule.text)."
    }
    if queues.contains(where: { allowance(of: $0).retention != nil }) {
      sentences.append("Streams may remove their oldest segments (max-age, max-length-bytes).")
    }
    if hasStreams, schedule.steps.contains(where: { $0.fault.kind == .powerLoss }) {
      sentences.append(
        "Streams confirm without a sync, so loss in a power failure of a majority is documented.")
    }
    if !atMostOnceSources.isEmpty, !schedule.steps.isEmpty {
      sentences.append(
        "With at-most-once dead-lettering, a message that expires or is discarded while a node "
          + "fails may be lost.")
    }
    if traffic.acknowledgesAutomatically {
      sentences.append(
        "With automatic acks, messages in flight to a consumer may be lost when its connection, a "
          + "node or the network fails.")
    }
    if traffic.isTransient, queues.contains(where: { !$0.kind.usesMajority }) {
      sentences.append(
        "Classic and mirrored queues may lose transient messages when a node that holds them "
          + "stops or restarts; quorum queues may not.")
    }
    if traffic.resendsUnconfirmed {
      sentences.append(
        "Publishers resend unconfirmed messages, so consumers may receive a message more than "
          + "once, without the redelivered flag.")
    }
    if queues.contains(where: { $0.usage?.isEmptied == true }) {
      sentences.append("An operator's purge or delete removes the messages that a queue has then.")
    }
    if !consumerTimeouts.isEmpty {
      sentences.append(
        "A consumer that stays connected after its timeout may hold a message that was requeued.")
    }
    return sentences
  }

  /// Stops requiring the guarantees that a policy or client choice may leave untested. They stay
  /// claimed, so a violation still counts.
  package mutating func adaptRequirements() {
    for place in queues.indices {
      let allowance = self.allowance(of: queues[place])
      var untestable: [Guarantee] = []
      if allowance.canLose {
        untestable += [.exactlyOnceEffect, .linearizableFIFO, .linearizableBag]
      }
      if allowance.policy.rejectsPublishes { untestable.append(.boundedUnavailability) }
      if allowance.acknowledgesAutomatically {
        untestable += [
          .flaggedRedelivery, .exclusiveHold, .prefetch, .feasibleChains, .requeuePosition,
        ]
      }
      let moved = queues[place].required.filter { untestable.contains($0) }
      let claimed = queues[place].claimed
      queues[place].required.removeAll { moved.contains($0) }
      queues[place].claimed += moved.filter { !claimed.contains($0) }
    }
  }
}

extension QueuePlan {
  /// Whether it has a dead-letter queue, and does not wait for that queue's confirms.
  package var deadLettersAtMostOnce: Bool {
    options.deadLetters != nil && !(kind == .quorum && options.deadLettersSurely)
  }
}

extension DropPolicy {
  fileprivate var sentences: [String] {
    var sentences: [String] = []
    if let messageTTL {
      sentences.append("a message may be dropped after \(messageTTL.written) (message-ttl)")
    }
    let effect = dropsHead ? "the oldest messages may be dropped" : "publishes may be nacked"
    if let maxLength {
      sentences.append("\(effect) when more than \(maxLength) are ready (max-length)")
    }
    if let maxLengthBytes {
      sentences.append(
        "\(effect) when more than \(maxLengthBytes) bytes are ready (max-length-bytes)")
    }
    if let deliveryLimit {
      sentences.append(
        "a message may be dropped when its requeues exceed \(deliveryLimit) (delivery-limit)")
    }
    return sentences
  }
}

extension TestPlan {
  /// Whether a correct broker may fail to deliver confirmed messages of a queue: by its policy, by
  /// the clients' choices, or because faults erase data.
  package func mayDrop(from queue: QueueID) -> Bool {
    // An application chooses per message.
    if application != nil { return true }
    if schedule.steps.contains(where: \.fault.kind.destroysData) { return true }
    return queueAllowances.contains { $0.queue == queue && ($0.canLose || $0.retention != nil) }
  }

  /// Whether it allows something that counts as a violation in a history without a plan, or has
  /// behaviours with rules of their own.
  package var isNeededToCheckHistory: Bool {
    !queueAllowances.isEmpty || !consumerTimeouts.isEmpty
      || queues.contains { queue in
        mayDrop(from: queue.id) || !queue.declaredDeliveryLimits.isEmpty
          || queue.options.deadLetters != nil || queue.usage != nil
      }
  }
}
