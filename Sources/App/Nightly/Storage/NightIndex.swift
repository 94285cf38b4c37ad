import Program
import Glibc

/// Reads all nights of a store quickly, through the cache in index.sqlite.
///
/// The files decide. A night is read from them if it has changed or is damaged, or if the database
/// is corrupt or cannot be written.
package final class NightIndex {
  /// The errors of the unreadable files that the last `forEachNight` met, by night.
  private(set) var damage: [NightID: [String]] = [:]
  /// The nights that the last `refresh` read from their files.
  private(set) var reread: [NightID] = []

  private let store: NightStore
  private var tables: IndexTables?
  private var nights: [NightID] = []
  /// The nights whose rows are up to date.
  private var indexed: Set<NightID> = []

  /// Opens and refreshes the index. One that is corrupt or of another version is replaced.
  package init(_ store: NightStore) throws {
    self.store = store
    try refresh()
  }

  /// Reads the nights that have changed since they were indexed.
  package func refresh() throws {
    nights = try store.nightIDs()
    do {
      try update()
    } catch let failure as SQLiteFailure where failure.isBusy {
      indexed = []
    } catch {
      try rebuild()
    }
  }

  /// Discards the database and reads every night.
  package func rebuild() throws {
    tables = nil
    Self.discard(in: store)
    nights = try store.nightIDs()
    // Without a database, `forEachNight` reads the files.
    try? update()
  }

  /// Oldest first. Unreadable records are left out, and so is a night whose plan or status is
  /// unreadable.
  package func forEachNight(_ body: (Night) throws -> Void) throws {
    damage = [:]
    var isCorrupt = false
    for id in nights {
      if indexed.contains(id) {
        if let night = try? tables?.night(id) {
          try body(night)
          continue
        }
        isCorrupt = true
      }
      let found = store.salvage(id)
      if !found.failures.isEmpty { damage[id] = found.failures.map { $0.message } }
      if let night = found.night { try body(night) }
    }
    if isCorrupt { try rebuild() }
  }

  static func discard(in store: NightStore) {
    for suffix in ["-journal", ""] { unlink(store.indexFile + suffix) }
  }

  private func update() throws {
    indexed = []
    reread = []
    // The file may have been replaced since it was opened.
    tables = nil
    let opened = try IndexTables(path: store.indexFile)
    var obsolete = try opened.stamps()
    var current: Set<NightID> = []
    var changed: [(id: NightID, stamp: UInt64)] = []
    for id in nights {
      let stamp = store.changeStamp(of: id)
      if obsolete[id.description] == stamp {
        obsolete[id.description] = nil
        current.insert(id)
      } else {
        changed.append((id, stamp))
      }
    }
    if !changed.isEmpty || !obsolete.isEmpty {
      try opened.database.transaction {
        for name in obsolete.keys { try opened.delete(name) }
        for (id, stamp) in changed {
          let found = store.salvage(id)
          guard let night = found.night, found.failures.isEmpty else { continue }
          // Another process may have indexed it since the stamps were read.
          try opened.delete(id.description)
          try opened.insert(night, stamp: stamp)
          current.insert(id)
        }
      }
    }
    tables = opened
    indexed = current
    reread = changed.map { $0.id }
  }
}
