import Checkers
import Harness
import Judging
import Operations

/// What the replicas of each queue did before it failed in a storm.
struct StepSection {
  let run: RunResult
  let traces: RunTraces?

  var blocks: [Block] {
    let sections = run.queues.compactMap { queue in
      traces?.excerpts[queue.description.id].map { section(of: queue.description, $0) }
    }
    let note: RichText =
      "Each row is a step of one replica, timed by its node's clock; routine steps are left out."
    return sections.isEmpty ? [] : [.note(note)] + sections
  }

  private func section(of queue: QueueDescription, _ excerpt: StepExcerpt) -> Block {
    let nodes = (1...max(1, run.cluster.nodes)).map { NodeID(UInt32($0)) }
    let diagram = SequenceDiagram(excerpt: excerpt, nodes: nodes)
    let drawing = diagram.markup(id: "steps-\(queue.id.rawValue)")
    let page = Block.drawing(.scrolling(drawing, label: "Steps of the replicas"))
    return .section(queue.name, [.page([page], otherwise: [.list(texts: diagram.lines)])])
  }
}
