import Planning
package import Program
import CanonicalJSON
import Environment
import Hosts
import YAMLDocuments

/// A nightly file: the matrix of configurations, their seeds, and the accepted findings.
package struct NightlyFile: Sendable {
  /// The seeds that each cell runs in a night.
  package enum Seeds: Hashable, Sendable {
    /// This many, which differ from night to night.
    case fresh(Int)
    case fixed([UInt64])
  }

  static let keys = [
    "budget", "seeds", "jobs", "options", "matrix", "include", "exclude", "accepted", "keep-nights",
    "keep-bundles", "explore", "rehearse",
  ]
  static let mostSeeds = 10_000

  /// As the user named it.
  package var path: String
  package var budget: Duration?
  package var jobs: Int?
  /// Nil if the file leaves it to the budget.
  package var seeds: Seeds?
  package var accepted: [AcceptedFinding] = []
  package var retention = Retention()
  package var explore: ExploreEntry?
  /// The options of each `rehearse` entry.
  package var rehearsals: [[MatrixValue]] = []
  var matrix: Matrix
  /// The options that `accepted` entries name.
  var acceptedValues: [MatrixValue] = []

  /// Checks all that does not depend on the options of `stoat compare`.
  package init(reading path: String) throws {
    try self.init(yaml: Paths.text(of: path, limit: YAMLDocument.byteLimit), path: path)
  }

  init(yaml: String, path: String) throws {
    self = try Self.asBadFile {
      let document = try YAMLDocument(
        yaml, file: TextInput.name(of: path), root: "nightly", allowsNull: true)
      do {
        return try NightlyFile(document, path: path)
      } catch let error as JSONError {
        throw DocumentError(error, in: document)
      }
    }
  }

  private init(_ document: YAMLDocument, path: String) throws {
    let root = try JSONReader(document.value, path: "nightly").withCanonicalKeys(Self.keys)
    self.path = path
    matrix = try Matrix(root, in: document)
    if let reader = try root.optional("budget") {
      let duration = try reader.writtenDuration()
      guard duration > .zero else { throw reader.mismatch(expected: "a duration above zero") }
      budget = duration
    }
    jobs = try root.optional("jobs")?.integer(in: 1...64)
    retention.nights = try root.optional("keep-nights")?.integer(in: 1...100_000)
    retention.bundles = try root.optional("keep-bundles").map { reader in
      if (try? reader.string()) == "all" { return .max }
      guard let nights = try? reader.integer(in: 1...100_000) as Int else {
        throw reader.mismatch(expected: "a number of nights from 1 to 100000, or all")
      }
      return nights
    }
    seeds = try root.optional("seeds").map { try readSeeds($0, in: document) }
    explore = try root.optional("explore").map { try ExploreEntry($0, in: document) }
    rehearsals = try (root.optional("rehearse")?.oneOrMore ?? []).map {
      try MatrixValue.all(in: $0, of: document)
    }
    try adoptSeedOption()
    for entry in try root.optional("accepted")?.oneOrMore ?? [] {
      let read = try AcceptedEntry(entry, in: document)
      accepted.append(read.finding)
      acceptedValues += read.options
    }
  }

  /// A single number is a count; a range or a list names the seeds.
  private func readSeeds(_ reader: JSONReader, in document: YAMLDocument) throws -> Seeds {
    let value = try MatrixValue("seeds", reader, in: document)
    guard (try? reader.array()) == nil, let count = Int(value.text) else {
      return try fixedSeeds(value.text, line: value.line)
    }
    guard (1...Self.mostSeeds).contains(count) else {
      throw reader.mismatch(
        expected: "a count from 1 to \(Self.mostSeeds), or fixed seeds such as 1..3 or [7]")
    }
    return .fresh(count)
  }

  private func fixedSeeds(_ text: String, line: Int?) throws -> Seeds {
    do {
      return .fixed(try SeedList(parsing: text, limit: Self.mostSeeds).all)
    } catch {
      let message = CommandFailure(error).message
      throw failure(at: line, message.removingBytePrefix("--") ?? message)
    }
  }

  /// A seed is not part of a configuration, so the option `seed` stands for fixed seeds.
  private mutating func adoptSeedOption() throws {
    let ofAxis: [MatrixValue] = matrix.axes.first(where: { $0.name == "seed" })?.values ?? []
    let values = ofAxis + matrix.shared.filter { $0.name == "seed" }
    matrix.axes.removeAll { $0.name == "seed" }
    matrix.shared.removeAll { $0.name == "seed" }
    let items = values.flatMap(\.items)
    guard let first = values.first, !items.isEmpty else { return }
    guard seeds == nil else { throw failure(at: first.line, "use either seed or seeds, not both") }
    seeds = try fixedSeeds(items.joined(separator: ","), line: first.line)
  }

  /// An error about a line of the file.
  package func failure(
    at line: Int?, _ problem: String, status: Int32 = ExitStatus.corrupt
  ) -> CommandFailure {
    let error = DocumentError(file: TextInput.name(of: path), line: line, problem: problem)
    return CommandFailure(status, error.description)
  }

  /// Gives a `DocumentError` the exit status of a bad file.
  static func asBadFile<Value>(_ body: () throws -> Value) throws -> Value {
    do {
      return try body()
    } catch let error as DocumentError {
      throw CommandFailure(ExitStatus.corrupt, error.description)
    }
  }
}
