import Operations

extension [ClientPlan] {
  private static let finalPrefetch = 1_000

  /// Whether clients only append to a queue and subscribe to it, as a stream requires.
  package func suit(stream: QueuePlan) -> Bool {
    let options = stream.options
    guard !options.singleActiveConsumer, options.deadLetters == nil, options.fanOut == nil,
      options.messageTTL == .zero, !stream.description.isChurnTemplate
    else { return false }
    return allSatisfy { client in
      guard client.description.queue == stream.id, case .consume(let consumption) = client.behaviour
      else { return true }
      if case .get = consumption.supply { return false }
      return !client.needsManualAcks
    }
  }

  /// Makes the stream's consumers readers, and adds one per node that reads the whole log in the
  /// drain. Returns why the clients cannot use a stream, or nil.
  mutating func adapt(toStream stream: QueuePlan, in plan: TestPlan) -> String? {
    guard suit(stream: stream), !plan.traffic.acknowledgesAutomatically else {
      return
        "the clients of the workload \(plan.workload.name) cannot use a stream, which needs "
        + "basic.consume with manual acks, and has no requeues, dead letters or single active "
        + "consumer; use --workload queue or routing, without --auto-ack"
    }
    let readers = indices.filter {
      self[$0].description.queue == stream.id && self[$0].description.role == .consumer
    }
    for index in readers {
      guard case .consume(var consumption) = self[index].behaviour,
        case .push(let prefetch) = consumption.supply
      else { continue }
      // Only a reader that keeps up sees the end of the log change. Streams need a prefetch limit.
      consumption.supply = .push(
        prefetch: prefetch == 0 ? Self.finalPrefetch : Swift.max(100, prefetch))
      self[index].behaviour = .consume(consumption)
    }
    for node in plan.nodes where plan.traffic.consumers != 0 {
      var reader = ClientPlan(
        ClientDescription(
          id: ClientID(UInt32(count)), role: .consumer, node: node, queue: stream.id),
        .consume(Consumption(prefetch: Self.finalPrefetch, hold: .zero)))
      reader.consumesOnlyInDrain = true
      append(reader)
    }
    return nil
  }
}

extension TestPlan {
  package var hasStreams: Bool { queues.contains { $0.kind == .stream } }
}
