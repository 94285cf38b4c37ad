import Environment
package import Operations
import Program
import Store
import Systems

/// Reads the log of a node.
package enum LogFile {
  /// A single crash report can have 60 MB, because it prints every pending message.
  package static let sizeLimit = 256 << 20

  /// Nil if the file cannot be read, or is larger than the limit.
  package static func lines(of path: String) -> [String]? {
    (try? SmallFile.read(path, limit: sizeLimit)).map {
      String(decoding: $0, as: UTF8.self).fields(separatedBy: "\n")
    }
  }

  package static func paths(of node: NodeID, in directory: String) -> [String] {
    let folder = "\(directory)/nodes/\(node)/logs"
    let names = Paths.readableEntries(of: folder) ?? []
    return names.filter { $0.hasSuffix(".log") }.map { "\(folder)/\($0)" }
  }

  /// The log that the broker wrote, as opposed to its standard output and the log of its disk.
  package static func brokerLog(of node: NodeID, in directory: String) -> String? {
    paths(of: node, in: directory).first { !["stdout.log", "disk.log"].contains($0.lastPathName) }
  }

  /// From the first line that was written at `start` or later. A log without times stays whole.
  package static func lines(_ log: [String], since start: Int64?) -> [String] {
    func time(_ line: String) -> Int64? { RabbitMQLogTime.unixNanoseconds(of: line[...]) }
    guard let start, log.contains(where: { time($0) != nil }) else { return log }
    return Array(log.drop { time($0) ?? .min < start })
  }
}
