import CanonicalJSON
import Environment
package import Harness
import HistoryFormats
import Operations
import Planning
import Program
package import Store

extension TestPlan {
  /// The plan of the run that recorded the history in a file: a matching plan.json beside it, or
  /// else the plan in its header. Nil if there is neither.
  package init?(of reader: HistoryReader, at path: String) throws {
    guard ImportedKnowledge(reader.header) == nil else { return nil }
    let file = RunDirectory(containing: path).plan
    if Paths.isFile(path), Paths.isFile(file),
      let plan = try? TestPlan(parsing: Paths.text(of: file)), plan.matches(reader.header)
    {
      self = plan
      return
    }
    guard let embedded = reader.embeddedPlan else { return nil }
    let place = "\(reader.path): line 1"
    do throws(JSONError) {
      self = try TestPlan(JSONReader(embedded, path: "header.plan"))
    } catch {
      throw PlanError(description: "\(place): \(error.description)")
    }
    guard matches(reader.header), application == nil else {
      throw PlanError(description: "\(place): header.plan is the plan of another run")
    }
  }

  private func matches(_ header: HistoryHeader) -> Bool {
    seed == header.seed && name == header.name && queues.map(\.name) == header.queues.map(\.name)
  }
}

extension RunDirectory {
  init(containing file: String) { self.init(existing: file.cut(atLast: "/")?.before ?? ".") }
}
