import Applications
import CanonicalJSON
import Environment
import Harness
import HistoryFormats
import Judging
import Planning
import Program
import Store

extension HistoryCheck {
  /// A first pass over the history of an application, with the files that the proxy wrote beside
  /// it.
  func attributeLosses(under plan: TestPlan) throws
    -> (losses: ApplicationLosses, labels: ApplicationLosses.LabelReader)
  {
    let directory = reader.path.cut(atLast: "/")?.before ?? "."
    let text = try Paths.text(of: "\(directory)/\(ApplicationRecord.path)")
    var trails: MessageTrails
    do throws(JSONError) {
      trails = try MessageTrails(
        header: reader.header,
        record: ApplicationRecord(JSONReader(JSONValue(parsing: text), path: "record")))
    } catch {
      throw PlanError(description: "\(directory)/\(ApplicationRecord.path): \(error.description)")
    }
    _ = try reader.forEach { trails.observe($0) }
    let file = try OpenFile.reading("\(directory)/\(PublishFacts.path)")
    var offset = 0
    while true {
      var bytes: [UInt8] = []
      try file.read(at: offset, count: 1 << 20, into: &bytes)
      let taken = trails.add(publishes: bytes, at: offset)
      if taken == 0 { break }
      offset += taken
    }
    let labels: ApplicationLosses.LabelReader = { offset in
      var bytes: [UInt8] = []
      guard offset > 0, (try? file.read(at: offset, count: 256, into: &bytes)) != nil,
        let length = bytes.first
      else { return nil }
      return String(decoding: bytes.dropFirst().prefix(Int(length)), as: UTF8.self)
    }
    return (ApplicationLosses(trails, plan: plan, labels: labels), labels)
  }

  /// A heading and a tab-separated line for each message of an application that is gone or may be;
  /// empty if there is none, or if Stoat's own clients ran.
  package func missingMessages() throws -> [String] {
    guard let plan, let programs = plan.application?.commands.count else { return [] }
    let (losses, labels) = try attributeLosses(under: plan)
    let lines = losses.missing.sorted { $0.publishedAt < $1.publishedAt }.map { message in
      let fields = [
        labels(message.labelOffset) ?? "-", message.finding?.rawValue ?? "lost-by-the-broker",
        message.publisher < programs ? "\(message.publisher + 1)" : "helper",
        message.queue.isEmpty ? "-" : message.queue, message.publishedAt.inSeconds,
      ]
      return fields.map(Readable.printable).joined(separator: "\t")
    }
    let ids = (losses.work?.lost ?? []).map { loss in
      [loss.id, loss.command, loss.at?.inSeconds ?? "-", loss.faults.isEmpty ? "-" : loss.faults]
        .map(Readable.printable).joined(separator: "\t")
    }
    return (lines.isEmpty ? [] : ["message_id\tfinding\tpublisher\tqueue\tpublished"] + lines)
      + (ids.isEmpty ? [] : ["never completed\tpromised by\tpromised\tfaults"] + ids)
  }
}
