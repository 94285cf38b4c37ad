import Coverage
import Harness
import Hosts
import LogScans
import Operations
package import Store
import Systems

extension Situations {
  private static let maximumLogBytes = 16 << 20

  /// The situations of a finished run: those of its history and of its RabbitMQ node logs.
  package init(ofRun directory: RunDirectory) throws {
    let reader = try HistoryFile.open(directory.history)
    var collector = SituationCollector(header: reader.header)
    _ = try reader.forEach { collector.observe($0) }
    let machine = LocalHost()
    var logs = RabbitMQLogSituations()
    for node in reader.header.nodes {
      let folder = "\(directory.path)/nodes/\(node)/logs"
      // RabbitMQ names its log after the Erlang node.
      for file in machine.directoryEntries(folder) where file.hasSuffix("@\(node).log") {
        logs.read(machine.read("\(folder)/\(file)", from: 0, limit: Self.maximumLogBytes) ?? [])
      }
    }
    self = collector.situations
    merge(logs.situations)
  }
}
