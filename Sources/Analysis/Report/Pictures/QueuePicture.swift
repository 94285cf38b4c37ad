import Environment
import Harness
import Judging
import Operations

/// What happened to a queue in one look: who led it, what each node confirmed and what of that was
/// in vain, what waited in all queues, and beneath it what the brokers did and said, by numbers.
struct QueuePicture {
  /// The most lines of text beneath a picture.
  static let noteLimit = 12

  /// A numbered line beneath the picture.
  struct Note: Hashable {
    var at: Instant
    var node: NodeID?
    var text: String
  }

  let queue: QueueResult
  let run: RunResult
  let traces: RunTraces
  /// Confirmed messages that were lost or had not arrived when the history ended, by time.
  let missing: [ConfirmTrace.Missing]
  /// What is told beneath, in order, and how much more there would be.
  let notes: [Note]
  let omittedNotes: Int

  /// The picture of a queue; nil if nothing was confirmed of it.
  init?(of queue: QueueResult, in run: RunResult, _ traces: RunTraces) {
    self.queue = queue
    self.run = run
    self.traces = traces
    missing = traces.confirms.missing(of: queue.description.id, losses: queue.losses)
    let all = Self.notes(of: queue, in: run, StepWords { _ in "the queue" })
    notes = Array(all.prefix(Self.noteLimit))
    omittedNotes = all.count - notes.count
    if lanes.allSatisfy(\.confirmed.isEmpty) { return nil }
  }

  /// What each node had confirmed.
  var lanes: [ConfirmTrace.Lane] {
    traces.confirms.queues.first { $0.queue == queue.description.id }?.lanes ?? []
  }

  /// Whether the missing messages are exactly those that the ledger counts as lost.
  var isLost: Bool { !missing.isEmpty && queue.losses?.total == missing.count }

  /// `Mirrored queue`, or the name and type if the run has several queues of that type.
  var name: String {
    if let label = run.userLabel(of: queue.description) { return label }
    let type = Readable.sentence(queue.kind.displayName)
    if run.queues(of: queue.kind).count == 1 { return "\(type) queue" }
    return "\(type) queue \(Readable.shortened(Readable.printable(queue.description.name), to: 48))"
  }

  var title: String { "\(name): leaders, confirms and losses" }

  /// The loss total with its kinds, and what else the marks in the picture include.
  private var amount: String {
    let losses = queue.losses ?? SureLosses()
    let marked =
      "\(Readable.counted(missing.count, "confirmed message")) had not been consumed when the "
      + "history ended"
    if losses.total == 0 { return marked }
    let kinds = losses.kinds.isEmpty ? "" : " (\(losses.kinds))"
    let verb = losses.total == 1 ? "was" : "were"
    let lost = "\(Readable.counted(losses.total, "confirmed message")) \(verb) lost\(kinds)"
    return isLost ? lost : "\(lost). In the picture, \(marked)"
  }

  /// Who lost what when, in a sentence; nil if nothing is missing.
  var headline: String? {
    guard let first = missing.first, let last = missing.last else { return nil }
    let shares = lanes.map { lane in (lane.node, missing.count { $0.node == lane.node }) }
      .filter { $0.1 > 0 }.sorted { $0.1 > $1.1 }
    let names = shares.map { node, number in
      let name = node?.description ?? "an unknown node"
      return shares.count == 1 ? name : "\(name) (\(Readable.count(number)))"
    }
    let time =
      first.at == last.at
      ? "at \(Readable.moment(first.at))"
      : "between \(Readable.moment(first.at)) and \(Readable.moment(last.at))"
    return "\(amount): confirmed through \(Readable.list(names)) \(time)."
  }

  /// What the brokers did and said, as far as it concerns this queue.
  private static func notes(
    of queue: QueueResult, in run: RunResult, _ words: StepWords
  ) -> [Note] {
    var notes: [Note] = []
    for record in run.timeline.brokerEvents where record.at >= run.timeline.loadBegan {
      let event = record.event
      guard event.queue == nil || event.queue == queue.description.id else { continue }
      let text = words.words(for: event, isBrief: true)
      let note = Note(at: record.at, node: event.node, text: text)
      // Every node may say the same of itself; each is told once.
      if notes.contains(where: { $0.node == note.node && $0.text == note.text }) { continue }
      notes.append(note)
    }
    return notes
  }
}

extension QueuePicture {
  /// The picture without its texts.
  var chart: Chart {
    let trace = traces.confirms
    let time = TimeAxis(end: traces.series.end - .zero)
    let leaders = leaderChanges
    let panels = confirmPanels + [backlog]
    return Chart(
      id: "picture-\(queue.description.id)",
      title: title,
      description: description, time: time, binWidth: trace.binWidth,
      phases: run.timeline.phases.filter { $0.phase != .done }.map(\.segment), leaders: [],
      bands: run.faultSpans.map(\.band), lanes: nodeLanes(leaders), disputes: disputes(leaders),
      panels: panels)
  }

  /// What can be seen, in words.
  private var description: String {
    let nodes = lanes.map { lane in
      let number = lane.confirmed.reduce(0, +)
      let name = lane.node?.description ?? "An unknown node"
      return "\(name) confirmed \(Readable.count(number)), "
        + "\(Readable.count(missing.count { $0.node == lane.node })) of them \(markLabel)"
    }
    let disputes = disputes(leaderChanges).map { $0.label }
    return (nodes + disputes).joined(separator: ". ") + "."
  }

  private var markLabel: String { isLost ? "lost" : "not consumed" }

  // MARK: - Nodes

  /// From when on who was seen to lead.
  private var leaderChanges: [(at: Instant, nodes: [NodeID])] {
    traces.stories.brokerEvents.compactMap { record in
      guard record.event.kind == .leader, record.event.queue == queue.description.id else {
        return nil
      }
      if case .leaders(let nodes) = record.event.evidence, !nodes.isEmpty {
        return (record.at, nodes)
      }
      return (record.at, [record.event.node].compactMap(\.self))
    }
  }

  private func nodeLanes(_ leaders: [(at: Instant, nodes: [NodeID])]) -> [Chart.Lane] {
    let seen = traces.stories.brokerEvents.compactMap(\.event.node)
    let nodes = Set(seen + self.lanes.compactMap(\.node)).sorted { $0.rawValue < $1.rawValue }
    var lanes = nodes.map { node in
      Chart.Lane(
        label: "\(node)", leads: segments(leaders.map { ($0.at, $0.nodes.contains(node)) }),
        silent: segments(silences(of: node)), notes: marks { $0 == node })
    }
    // What is said of no node has a line of its own.
    let others = marks { $0 == nil }
    if !others.isEmpty { lanes.insert(Chart.Lane(label: "", notes: others, isNode: false), at: 0) }
    return lanes
  }

  private func silences(of node: NodeID) -> [(Instant, Bool)] {
    traces.stories.brokerEvents.filter { $0.event.node == node }.compactMap { record in
      switch record.event.kind {
      case .nodeDown: (record.at, true)
      case .nodeUp: (record.at, false)
      default: nil
      }
    }
  }

  private func marks(of isMeant: (NodeID?) -> Bool) -> [Chart.Note] {
    notes.enumerated().filter { isMeant($0.element.node) }.map {
      Chart.Note(at: $0.element.at, number: $0.offset + 1)
    }
  }

  /// The times in which something was so.
  private func segments(_ changes: [(Instant, Bool)]) -> [Chart.Segment] {
    var segments: [Chart.Segment] = []
    var isOpen = false
    for (at, isTrue) in changes where isTrue != isOpen {
      if isTrue {
        segments.append(Chart.Segment(from: at, to: nil, label: ""))
      } else {
        segments[segments.count - 1].to = at
      }
      isOpen = isTrue
    }
    return segments
  }

  private func disputes(_ leaders: [(at: Instant, nodes: [NodeID])]) -> [Chart.Segment] {
    segments(leaders.map { ($0.at, $0.nodes.count > 1) }).map { segment in
      var segment = segment
      let end = segment.to ?? Instant(nanoseconds: .max)
      let most =
        leaders.filter { $0.at >= segment.from && $0.at < end }.map(\.nodes.count).max() ?? 2
      let number = most == 2 ? "two" : "\(most)"
      let until = segment.to.map { "to \(Readable.moment($0))" } ?? "to the end"
      segment.label = "\(number) leaders, \(Readable.moment(segment.from)) \(until)"
      return segment
    }
  }

  // MARK: - Figures

  private var confirmPanels: [Chart.Panel] {
    let width = traces.confirms.binWidth
    let most = lanes.flatMap(\.confirmed).sorted()
    // A burst after a fault must not flatten the rest.
    let usual = most.isEmpty ? 1 : most[most.count * 9 / 10]
    let shown = min(most.last ?? 1, 2 * max(1, usual))
    let axis = ValueAxis.rates(upTo: Double(shown) / width.seconds).withEndsOnly
    let count = binCount
    return lanes.map { lane in
      let confirmed = (0..<count).map { $0 < lane.confirmed.count ? lane.confirmed[$0] : 0 }
      var lost = Array(repeating: 0, count: count)
      for message in missing where message.node == lane.node {
        let bin = Int(max(0, message.at.nanoseconds) / width.nanoseconds)
        if bin < count { lost[bin] += 1 }
      }
      let rates = { (values: [Int]) in values.map { Double?(Double($0) / width.seconds) } }
      let name = lane.node?.description ?? "unknown node"
      return Chart.Panel(
        title: "confirms/s through \(name)", axis: axis,
        lines: [Chart.Line(label: "confirmed", weight: .first, values: rates(confirmed))],
        isFirstLineFilled: true,
        isWrongCertain: isLost,
        wrong: lost.contains { $0 > 0 }
          ? Chart.Line(label: markLabel, weight: .first, values: rates(lost)) : nil,
        share: 0.4, namesPeaks: true)
    }
  }

  /// The backlog of this queue, and of its counterpart in each other queue type.
  private var backlog: Chart.Panel {
    let own = queue.description.id
    let position = run.queues(of: queue.kind).firstIndex { $0.description.id == own } ?? 0
    let others = run.queueTypes.filter { $0.kind != queue.kind }
      .compactMap { $0.queues.dropFirst(position).first }
    let weights: [Chart.Weight] = [.first, .second, .third]
    let lines = zip([queue] + others, weights).map { shown, weight -> Chart.Line in
      let trace = traces.confirms.queues.first { $0.queue == shown.description.id }
      let waiting: [Int] = trace?.waiting ?? []
      return Chart.Line(
        label: shown.kind.displayName, weight: weight, values: waiting.map { Double($0) })
    }
    let most = lines.flatMap(\.values).compactMap(\.self).max() ?? 1
    return Chart.Panel(
      title: "backlog", axis: .rates(upTo: max(1, most)), lines: lines,
      share: 0.8)
  }

  private var binCount: Int {
    Int((traces.series.end - .zero).nanoseconds / traces.confirms.binWidth.nanoseconds) + 1
  }
}
