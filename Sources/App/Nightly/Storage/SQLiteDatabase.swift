import CSQLite
import Environment

/// A failed SQLite call, or stored data that is not what was written.
struct SQLiteFailure: Error {
  var code = SQLITE_CORRUPT

  /// Whether another connection is using the database.
  var isBusy: Bool { code == SQLITE_BUSY || code == SQLITE_LOCKED }
}

/// A connection. SQL is a `StaticString`, so values can reach it only as bound parameters.
final class SQLiteDatabase {
  fileprivate let handle: OpaquePointer

  init(path: String) throws {
    var opened: OpaquePointer?
    let code = sqlite3_open_v2(path, &opened, SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE, nil)
    guard code == SQLITE_OK, let connection = opened else {
      sqlite3_close_v2(opened)
      throw SQLiteFailure(code: code)
    }
    sqlite3_busy_timeout(connection, 2000)
    handle = connection
  }

  deinit {
    sqlite3_close_v2(handle)
  }

  func execute(_ sql: StaticString) throws {
    let code = sqlite3_exec(handle, sql.description, nil, nil, nil)
    guard code == SQLITE_OK else { throw SQLiteFailure(code: code) }
  }

  func transaction(_ body: () throws -> Void) throws {
    try execute("BEGIN IMMEDIATE")
    do {
      try body()
      try execute("COMMIT")
    } catch {
      try? execute("ROLLBACK")
      throw error
    }
  }
}

/// A prepared statement. Parameters are bound, and columns read, from left to right.
final class SQLiteStatement {
  /// Sums over the values bound and the values read. They are equal for the same values in any
  /// order, and reveal damage inside a row, which SQLite does not detect.
  private(set) var boundChecksum: Int64 = 0
  private(set) var readChecksum: Int64 = 0

  private let handle: OpaquePointer
  private var parameter: Int32 = 0
  private var column: Int32 = 0

  init(_ sql: StaticString, in database: SQLiteDatabase) throws {
    var prepared: OpaquePointer?
    let code = sqlite3_prepare_v2(database.handle, sql.description, -1, &prepared, nil)
    guard code == SQLITE_OK, let statement = prepared else { throw SQLiteFailure(code: code) }
    handle = statement
  }

  deinit {
    sqlite3_finalize(handle)
  }

  func bind(integer: Int64?) throws {
    parameter += 1
    guard let integer else { return try check(sqlite3_bind_null(handle, parameter)) }
    boundChecksum &+= Self.hash(integer: integer)
    try check(sqlite3_bind_int64(handle, parameter, integer))
  }

  func bind(text: String?) throws {
    parameter += 1
    guard let text else { return try check(sqlite3_bind_null(handle, parameter)) }
    boundChecksum &+= Self.hash(text: text)
    // SQLITE_TRANSIENT, which makes SQLite copy the text.
    let transient = unsafeBitCast(-1 as Int, to: sqlite3_destructor_type.self)
    let length = Int32(clamping: text.utf8.count)
    try check(sqlite3_bind_text(handle, parameter, text, length, transient))
  }

  /// Moves to the next row. At the end it returns false, and the statement can be bound again.
  @discardableResult
  func step() throws -> Bool {
    let code = sqlite3_step(handle)
    parameter = 0
    column = 0
    if code == SQLITE_ROW { return true }
    sqlite3_reset(handle)
    guard code == SQLITE_DONE else { throw SQLiteFailure(code: code) }
    return false
  }

  func optionalInteger() -> Int64? {
    defer { column += 1 }
    guard sqlite3_column_type(handle, column) == SQLITE_INTEGER else { return nil }
    let integer = sqlite3_column_int64(handle, column)
    readChecksum &+= Self.hash(integer: integer)
    return integer
  }

  func optionalText() -> String? {
    defer { column += 1 }
    guard let start = sqlite3_column_text(handle, column) else { return nil }
    let count = Int(sqlite3_column_bytes(handle, column))
    let text = String(decoding: UnsafeBufferPointer(start: start, count: count), as: UTF8.self)
    readChecksum &+= Self.hash(text: text)
    return text
  }

  func integer() throws -> Int64 {
    guard let value = optionalInteger() else { throw SQLiteFailure() }
    return value
  }

  func text() throws -> String {
    guard let value = optionalText() else { throw SQLiteFailure() }
    return value
  }

  private func check(_ code: Int32) throws {
    guard code == SQLITE_OK else { throw SQLiteFailure(code: code) }
  }

  private static func hash(integer: Int64) -> Int64 {
    let mixed = (integer &+ 1) &* 0x2545_F491_4F6C_DD1D
    return mixed ^ (mixed >> 29)
  }

  private static func hash(text: String) -> Int64 { Int64(bitPattern: FNV1a.hash64(text.utf8)) }
}
