import Campaign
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
  private static let format = "stoat-corpus"
  private static let version: Int64 = 1
  private static let counts = 0...1_000_000_000_000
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
    let regressions = corpus.regressions.map { regression -> JSONValue in
      [
        "signature": regression.signature.json, "seed": .hex(regression.seed),
        "clean_retests": .count(regression.cleanRetests),
        "scenario": .string(regression.draft.yaml),
      ]
    }
    let document: JSONValue = [
      "format": .string(Self.format), "version": .integer(Self.version),
      "runs": .count(corpus.runs), "regressions": .array(regressions),
    ]
    try SmallFile.replace(path, with: document.bytes(pretty: true))
  }

  /// Throws a `CommandFailure` that names the file if it is corrupt or of a later version.
  static func read(_ path: String) throws -> Corpus {
    let bytes = try SmallFile.read(path)
    do {
      let value = try JSONValue(parsing: bytes, limits: JSONLimits(bytes: 64 << 20))
      return try decode(JSONReader(value, path: "$"))
    } catch {
      throw CommandFailure(
        ExitStatus.corrupt,
        "\(path): \(CommandFailure(error).message); delete the file to start with an empty corpus")
    }
  }

  private static func decode(_ root: JSONReader) throws -> Corpus {
    let (statedFormat, statedVersion) = (try root.member("format"), try root.member("version"))
    guard statedFormat.value == .string(format) else {
      throw statedFormat.mismatch(expected: "\"\(format)\"")
    }
    guard statedVersion.value == .integer(version) else {
      throw statedVersion.mismatch(expected: "\(version), the only supported version")
    }
    func count(_ name: String, in reader: JSONReader) throws -> Int {
      try reader.member(name).integer(in: counts)
    }
    func draft(in reader: JSONReader) throws -> ScenarioDraft {
      try ScenarioDraft(yaml: reader.string("scenario"), file: reader.path + ".scenario")
    }
    var corpus = Corpus()
    corpus.runs = try count("runs", in: root)
    for item in try root.array("regressions").suffix(Corpus.regressionLimit) {
      let stored = try item.object("signature")
      let signature = try FindingSignature(
        queueType: stored.optional("queue_type")?.choice(of: QueueKind.self),
        guarantee: stored.string("guarantee"), crashSite: stored.optional("crash_site")?.string())
      corpus.regressions.append(
        try Corpus.Regression(
          signature: signature, draft: draft(in: item), seed: item.hex("seed"),
          cleanRetests: count("clean_retests", in: item)))
    }
    return corpus
  }
}

extension FindingSignature {
  var json: JSONValue {
    [
      "queue_type": .optionalText(queueType?.rawValue), "guarantee": .string(guarantee),
      "crash_site": .optionalText(crashSite),
    ]
  }
}

extension JSONValue {
  static func count(_ count: Int) -> JSONValue { .integer(Int64(count)) }
  static func texts(_ texts: [String]) -> JSONValue { .array(texts.map(JSONValue.string)) }
  static func optionalText(_ text: String?) -> JSONValue { text.map(JSONValue.string) ?? .null }
}
