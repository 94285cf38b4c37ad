import CanonicalJSON
import Environment
import Harness
import Judging
import Operations
import SystemControl

/// Nights as rows of an SQLite database.
///
/// Values that differ from run to run have columns of their own. Lists that repeat, such as the
/// guarantees that held, are JSON, and each distinct text is parsed once.
final class IndexTables {
  let database: SQLiteDatabase
  private let cells = DecodedLists<Cell> { try Cell($0) }
  private let errors = DecodedLists<String> { try $0.string() }
  private let findings = DecodedLists<RunFinding> { try RunOutcome.finding.read($0) }
  private let explanations = DecodedLists<FindingExplanation> {
    try RunOutcome.explanation.read($0)
  }
  private let scopes = DecodedLists<RunOutcome.Scope> { try RunOutcome.scope.read($0) }
  private let details = DecodedLists<RunDetails> { try RunDetails.codec.read($0) }
  private let held = DecodedLists<FindingSignature> { try FindingSignature($0) }
  private let changes = DecodedLists<SetupChange> { try SetupChange.codec.read($0) }

  /// Throws if the file is not an index of this version.
  init(path: String) throws {
    let database = try SQLiteDatabase(path: path)
    // After a power failure, the checksums reject what did not reach the disk.
    try database.execute("PRAGMA synchronous = OFF")
    let query = try SQLiteStatement("PRAGMA user_version", in: database)
    var version: Int64 = 0
    while try query.step() { version = try query.integer() }
    guard version == 0 || version == 6 else { throw SQLiteFailure() }
    if version == 0 { try Self.createTables(in: database) }
    self.database = database
  }

  private static func createTables(in database: SQLiteDatabase) throws {
    try database.transaction {
      try database.execute(
        """
        CREATE TABLE IF NOT EXISTS nights (
          night TEXT PRIMARY KEY, stamp INTEGER, head TEXT, cells TEXT, status TEXT,
          checksum INTEGER);
        CREATE TABLE IF NOT EXISTS runs (
          night TEXT, position INTEGER, cell TEXT, seed INTEGER, purpose TEXT, round INTEGER,
          state TEXT, started INTEGER, duration_ns INTEGER, directory TEXT, cluster_directory TEXT,
          errors TEXT, verdict TEXT, system TEXT, reproduce TEXT, has_control INTEGER,
          inconclusive TEXT, findings TEXT, held TEXT, changes TEXT, rules INTEGER,
          explanations TEXT, overloaded INTEGER, scope TEXT, details TEXT,
          PRIMARY KEY (night, position));
        CREATE TABLE IF NOT EXISTS figures (
          night TEXT, position INTEGER, queue_type TEXT, confirmed INTEGER, lost INTEGER,
          duplicated INTEGER, outage_ns INTEGER, latency_ns INTEGER);
        CREATE INDEX IF NOT EXISTS figures_by_night ON figures (night);
        PRAGMA user_version = 6;
        """)
    }
  }

  /// The change stamp of each indexed night, by its ID.
  func stamps() throws -> [String: UInt64] {
    let query = try SQLiteStatement("SELECT night, stamp FROM nights", in: database)
    var stamps: [String: UInt64] = [:]
    while try query.step() {
      let night = try query.text()
      stamps[night] = UInt64(bitPattern: try query.integer())
    }
    return stamps
  }

  func delete(_ night: String) throws {
    try statement("DELETE FROM nights WHERE night = ?", night).step()
    try statement("DELETE FROM runs WHERE night = ?", night).step()
    try statement("DELETE FROM figures WHERE night = ?", night).step()
  }

  private func statement(_ sql: StaticString, _ night: String) throws -> SQLiteStatement {
    let prepared = try SQLiteStatement(sql, in: database)
    try prepared.bind(text: night)
    return prepared
  }

  // MARK: - Writing

  func insert(_ night: Night, stamp: UInt64) throws {
    let id = night.plan.id.description
    let runs = try SQLiteStatement(
      """
      INSERT INTO runs
      VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
      """,
      in: database)
    let figures = try SQLiteStatement(
      "INSERT INTO figures VALUES (?, ?, ?, ?, ?, ?, ?, ?)", in: database)
    var records: [PlannedRun: RunRecord] = [:]
    for record in night.records { records[record.run] = record }
    for (position, run) in night.plan.runs.enumerated() {
      let record = records[run]
      try runs.bind(text: id)
      try runs.bind(integer: Int64(position))
      try bind(run, record, to: runs)
      try runs.step()
      for entry in record?.outcome?.figures ?? [] {
        try figures.bind(text: id)
        try figures.bind(integer: Int64(position))
        try bind(entry, to: figures)
        try figures.step()
      }
    }
    var head = night.plan
    head.cells = []
    head.runs = []
    let row = try statement("INSERT INTO nights VALUES (?, ?, ?, ?, ?, ?)", id)
    try row.bind(integer: Int64(bitPattern: stamp))
    try row.bind(text: head.json.text())
    try row.bind(text: Self.list(night.plan.cells.map { $0.json }))
    try row.bind(text: night.status.json.text())
    try row.bind(integer: row.boundChecksum &+ runs.boundChecksum &+ figures.boundChecksum)
    try row.step()
  }

  private func bind(_ run: PlannedRun, _ record: RunRecord?, to row: SQLiteStatement) throws {
    try row.bind(text: run.cell.description)
    try row.bind(integer: Int64(bitPattern: run.seed))
    try row.bind(text: run.purpose.rawValue)
    try row.bind(integer: Int64(run.round))
    try row.bind(text: record?.state.rawValue)
    try row.bind(integer: record.map { Int64($0.started) })
    try row.bind(integer: record?.duration.nanoseconds)
    try row.bind(text: record?.directory)
    try row.bind(text: record?.clusterDirectory)
    try row.bind(text: Self.list(record?.errors.map { JSONValue.string($0) }))
    let outcome = record?.outcome
    try row.bind(text: outcome?.verdict.rawValue)
    try row.bind(text: outcome?.system)
    try row.bind(text: outcome?.reproduce)
    try row.bind(integer: outcome.map { $0.hasControl ? Int64(1) : Int64(0) })
    try row.bind(text: outcome?.inconclusive)
    try row.bind(text: Self.list(outcome?.findings.map(RunOutcome.finding.write)))
    try row.bind(text: Self.list(outcome?.held.map { $0.json }))
    try row.bind(text: Self.list(outcome?.changes.map(SetupChange.codec.write)))
    try row.bind(integer: outcome.map { Int64($0.rules?.rawValue ?? 0) })
    try row.bind(text: Self.list(outcome?.explanations.map(RunOutcome.explanation.write)))
    try row.bind(integer: outcome.map { $0.isOverloaded ? Int64(1) : Int64(0) })
    try row.bind(text: Self.list(outcome?.scope.map { [RunOutcome.scope.write($0)] }))
    try row.bind(text: Self.list(outcome?.details.map { [RunDetails.codec.write($0)] }))
  }

  private func bind(_ figures: RunOutcome.Figures, to row: SQLiteStatement) throws {
    try row.bind(text: figures.queueType.rawValue)
    try row.bind(integer: Int64(figures.confirmed))
    try row.bind(integer: Int64(figures.lost))
    try row.bind(integer: Int64(figures.duplicated))
    try row.bind(integer: figures.outage?.nanoseconds)
    try row.bind(integer: figures.latency?.nanoseconds)
  }

  /// Nil for an empty list.
  private static func list(_ values: [JSONValue]?) -> String? {
    guard let values, !values.isEmpty else { return nil }
    return JSONValue.array(values).text()
  }

  // MARK: - Reading

  /// Throws if the night is absent or its rows are not those that were written.
  func night(_ id: NightID) throws -> Night {
    let row = try statement("SELECT * FROM nights WHERE night = ?", id.description)
    guard try row.step() else { throw SQLiteFailure() }
    _ = try row.text()
    _ = try row.integer()
    var plan = try NightPlan(JSONReader(JSONValue(parsing: row.text()), path: "head"))
    plan.cells = try cells.list(row.optionalText())
    let status = try NightStatus(JSONReader(JSONValue(parsing: row.text()), path: "status"))
    var checksum = row.readChecksum
    let expected = try row.integer()

    let figures = try readFigures(of: id, addingTo: &checksum)
    var records: [RunRecord] = []
    let runs = try statement("SELECT * FROM runs WHERE night = ? ORDER BY position", id.description)
    while try runs.step() {
      _ = try runs.text()
      let position = try runs.integer()
      let run = try readRun(runs)
      plan.runs.append(run)
      guard var record = try readRecord(of: run, runs) else { continue }
      record.outcome?.figures = figures[position] ?? []
      records.append(record)
    }
    guard checksum &+ runs.readChecksum == expected else { throw SQLiteFailure() }
    return Night(plan: plan, records: records, status: status)
  }

  private func readRun(_ row: SQLiteStatement) throws -> PlannedRun {
    guard let cell = CellID(try row.text()) else { throw SQLiteFailure() }
    let seed = UInt64(bitPattern: try row.integer())
    guard let purpose = PlannedRun.Purpose(rawValue: try row.text()) else { throw SQLiteFailure() }
    return PlannedRun(cell: cell, seed: seed, purpose: purpose, round: Int(try row.integer()))
  }

  private func readRecord(of run: PlannedRun, _ row: SQLiteStatement) throws -> RunRecord? {
    guard let stateName = row.optionalText() else { return nil }
    guard let state = RunRecord.State(rawValue: stateName) else { throw SQLiteFailure() }
    var record = RunRecord(run: run, state: state, started: Int(try row.integer()))
    record.duration = Duration.nanoseconds(try row.integer())
    record.directory = row.optionalText()
    record.clusterDirectory = row.optionalText()
    record.errors = try errors.list(row.optionalText())
    guard let verdictName = row.optionalText() else { return record }
    guard let verdict = Verdict(rawValue: verdictName) else { throw SQLiteFailure() }
    let system = try row.text()
    var outcome = RunOutcome(verdict: verdict, system: system, reproduce: try row.text())
    outcome.hasControl = try row.integer() == 1
    outcome.inconclusive = row.optionalText()
    outcome.findings = try findings.list(row.optionalText())
    outcome.held = try held.list(row.optionalText())
    outcome.changes = try changes.list(row.optionalText())
    outcome.rules = RulesVersion(rawValue: Int(try row.integer()))
    outcome.explanations = try explanations.list(row.optionalText())
    outcome.isOverloaded = try row.integer() == 1
    outcome.scope = try scopes.list(row.optionalText()).first
    outcome.details = try details.list(row.optionalText()).first
    record.outcome = outcome
    return record
  }

  /// By the position of their run.
  private func readFigures(
    of night: NightID, addingTo checksum: inout Int64
  ) throws -> [Int64: [RunOutcome.Figures]] {
    let row = try statement(
      "SELECT * FROM figures WHERE night = ? ORDER BY rowid", night.description)
    var all: [Int64: [RunOutcome.Figures]] = [:]
    while try row.step() {
      _ = try row.text()
      let position = try row.integer()
      guard let kind = QueueKind(rawValue: try row.text()) else { throw SQLiteFailure() }
      var figures = RunOutcome.Figures(queueType: kind)
      figures.confirmed = Int(try row.integer())
      figures.lost = Int(try row.integer())
      figures.duplicated = Int(try row.integer())
      if let outage = row.optionalInteger() { figures.outage = Duration.nanoseconds(outage) }
      if let latency = row.optionalInteger() { figures.latency = Duration.nanoseconds(latency) }
      all[position, default: []].append(figures)
    }
    checksum &+= row.readChecksum
    return all
  }
}

/// Decodes JSON lists, and remembers a bounded number of them.
private final class DecodedLists<Element> {
  private let decode: (JSONReader) throws -> Element
  private var known: [String: [Element]] = [:]

  init(_ decode: @escaping (JSONReader) throws -> Element) {
    self.decode = decode
  }

  func list(_ text: String?) throws -> [Element] {
    guard let text else { return [] }
    if let elements = known[text] { return elements }
    let reader = JSONReader(try JSONValue(parsing: text), path: "list")
    let elements = try reader.array().map(decode)
    if known.count >= 1024 { known.removeAll() }
    known[text] = elements
    return elements
  }
}
