import Planning
import Program
import CanonicalJSON
import Judging
import Operations
import Scenarios
import Store

/// The stored corpus of one configuration, locked for as long as this value lives.
///
/// `SYSTEM-DIGEST.json` has the format `stoat-corpus`, the number of `runs` planned so far, and up
/// to 50 `regressions` with `signature`, `scenario`, `seed` and `clean_retests`. Other keys are
/// dropped when it is saved. A corrupt file, or one of a later version, is never overwritten.
struct CorpusFile: Sendable {
  /// `EX_TEMPFAIL`.
  private static let inUse: Int32 = 75

  let path: String
  private let lock: FileLock

  /// Creates the directory if necessary. Throws if another search is using the corpus.
  init(directory: String, configuration: String) throws {
    try RunDirectory.makeDirectories(directory)
    let path = "\(directory)/\(configuration).json"
    guard let lock = try FileLock.acquire("\(directory)/\(configuration).lock") else {
      throw CommandFailure(
        Self.inUse, "another search is using \(path); wait for it to end, or pass another --corpus")
    }
    self.path = path
    self.lock = lock
  }

  /// An empty corpus if there is no file.
  func load() throws -> Corpus { try Paths.isFile(path) ? Self.read(path) : Corpus() }

  /// Replaces the file atomically.
  func save(_ corpus: Corpus) throws {
    try SmallFile.replace(path, with: Self.codec.write(corpus).bytes(pretty: true))
  }

  /// Throws a `CommandFailure` that names the file if it is corrupt or of a later version.
  static func read(_ path: String) throws -> Corpus {
    let bytes = try SmallFile.read(path)
    do {
      let value = try JSONValue(parsing: bytes, limits: JSONLimits(bytes: 64 << 20))
      return try codec.read(JSONReader(value, path: "$"))
    } catch {
      throw CommandFailure(
        ExitStatus.corrupt,
        "\(path): \(CommandFailure(error).message); delete the file to start with an empty corpus")
    }
  }

  private static let count = JSONCodec<Int>.integer(in: 0...1_000_000_000_000)

  private static let codec = JSONCodec<Corpus>.object(StoredFormat("stoat-corpus")) { field in
    var corpus = Corpus()
    corpus.runs = try field("runs", \.runs, count)
    let regressions = try field("regressions", \.regressions, .list(regression))
    corpus.regressions = regressions.suffix(Corpus.regressionLimit)
    return corpus
  }

  private static let regression = JSONCodec<Corpus.Regression>.object { field in
    let signature = try field("signature", \.signature, .record)
    let seed = try field("seed", \.seed, .hex)
    let retests = try field("clean_retests", \.cleanRetests, count)
    let draft = JSONCodec<ScenarioDraft>(
      write: { .string($0.yaml) }, read: { try ScenarioDraft(yaml: $0.string(), file: $0.path) })
    return try Corpus.Regression(
      signature: signature, draft: field("scenario", \.draft, draft), seed: seed,
      cleanRetests: retests)
  }
}
