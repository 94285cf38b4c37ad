package import Checkers
package import Environment
package import Operations

/// What a report shows of a run's history beside its findings: series over time and the lives of
/// witnesses. Feed it every event of the history, in order.
///
///     var traces = RunTraces(of: result, queues: reader.header.queues)
///     _ = try reader.forEach { traces.observe($0) }
///
/// It is not stored: the history is the evidence, lies beside results.json and is read in a second
/// or two, and what is made from it again cannot disagree with it.
package struct RunTraces: Sendable {
  /// What each queue did over time.
  package private(set) var series: RunSeries
  /// Who confirmed what, and which of it nobody received.
  package private(set) var confirms: ConfirmTrace
  /// Every operation of every client.
  package private(set) var operations: OperationTrace
  /// The clients in the order in which `operations` has them.
  package let clients: [ClientDescription]
  /// The lives of the messages that witness violations.
  package private(set) var stories: MessageStories
  /// For the queues that failed in a storm. They come from the replicas' traces.
  package var excerpts: [QueueID: StepExcerpt] = [:]

  /// Empty traces. `boundaries` are the instants at which faults began or were undone.
  package init(
    queues: [QueueDescription], clients: [ClientDescription], boundaries: [Instant],
    stories: MessageStories
  ) {
    self.clients = clients
    operations = OperationTrace(clients: clients)
    series = RunSeries(queues: queues)
    confirms = ConfirmTrace(queues: queues, clients: clients, boundaries: boundaries)
    self.stories = stories
  }

  /// Takes the next event of the history.
  package mutating func observe(_ event: TimedEvent) {
    series.observe(event)
    confirms.observe(event)
    operations.observe(event)
    stories.observe(event)
  }
}
