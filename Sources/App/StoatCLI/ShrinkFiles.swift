import BugReports
import Program
import Environment
import Glibc

/// The scenario file and the bug report of `stoat shrink`.
struct ShrinkFiles {
  let scenario: String
  let report: String
  /// The directory with the reproduction and the logs; nil unless the broker is RabbitMQ.
  let folder: String?
  private let overwrites: Bool

  /// Throws if the files could not be written, so that no trial is wasted.
  init(scenario: String, overwrites: Bool, hasFolder: Bool) throws {
    guard !scenario.isEmpty, scenario != "-", !scenario.hasSuffix(".md") else {
      throw CommandFailure.usage("--output takes a scenario file, such as bug.yaml")
    }
    let suffix = [".yaml", ".yml"].first { scenario.hasSuffix($0) } ?? ""
    self.scenario = scenario
    let stem = String(scenario.dropLast(suffix.count))
    report = stem + ".md"
    folder = hasFolder ? Self.freeFolder(named: stem + ".report", overwrites: overwrites) : nil
    self.overwrites = overwrites
    for path in [scenario, report] { try requireWritable(path) }
  }

  /// Adds a number if the name is taken: a script may remove only the two files before it reruns.
  private static func freeFolder(named name: String, overwrites: Bool) -> String {
    if overwrites, !Paths.isFile(name) { return name }
    var folder = name
    var number = 1
    while !ReportDirectory.isFree(folder) {
      number += 1
      folder = "\(name)-\(number)"
    }
    return folder
  }

  private func requireWritable(_ path: String) throws {
    if Paths.isDirectory(path) {
      throw CommandFailure.usage("\(path) is a directory; --output takes a file")
    }
    var status = stat()
    let exists = lstat(path, &status) == 0
    if exists, !overwrites {
      throw CommandFailure.usage("\(path) exists; pass --force to overwrite it")
    }
    let parent = path.cut(atLast: "/").map { $0.before + "/" } ?? "."
    guard access(exists ? path : parent, W_OK) == 0 else { throw Self.failure(writing: path) }
  }

  /// If the scenario cannot be written, it goes to standard output: it may have taken hours.
  func write(scenario text: String) throws {
    do {
      try write(Array(text.utf8), to: scenario)
    } catch {
      Terminal.say(text)
      throw error
    }
  }

  func write(_ bug: BugReport) throws {
    try write(bug.page(linkingTo: folder.map { $0.lastPathName + "/" }), to: report)
    if let folder { try bug.write(to: Paths.absolute(folder)) }
  }

  private func write(_ bytes: [UInt8], to path: String) throws {
    guard let file = fopen(path, overwrites ? "we" : "wxe") else {
      throw Self.failure(writing: path)
    }
    let count = Int(fwrite(bytes, 1, bytes.count, file))
    guard fclose(file) == 0, count == bytes.count else { throw Self.failure(writing: path) }
  }

  private static func failure(writing path: String) -> CommandFailure {
    let reason = String(cString: strerror(errno))
    return CommandFailure.usage("cannot write \(path): \(reason)")
  }
}
