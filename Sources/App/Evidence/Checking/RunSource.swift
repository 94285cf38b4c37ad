import Program
import RunFiles
package import Judging
import Store

/// A run directory or a bundle that the user named.
package struct RunSource {
  /// The path that the user knows. Output never shows where a bundle was unpacked.
  package let name: String
  /// Where its files are.
  package let directory: String

  /// With `acceptsCollection`, a bundle may also be that of a night, an assessment or a rehearsal.
  package init(_ path: String, acceptsCollection: Bool = false) throws {
    name = path
    directory = try BundleAccess.open(
      path, accepting: acceptsCollection ? RunManifest.Format.allCases : [.run])
  }

  /// A run inside a collection.
  package init(_ path: String, in collection: RunSource) {
    name = "\(collection.name)/\(path)"
    directory = "\(collection.directory)/\(path)"
  }

  package var isBundle: Bool { name != directory }

  /// The stored results, with the plans that they were judged by.
  package func results() throws -> CompareResult {
    try namingErrors {
      let stored = try StoredResults.read(named: directory)
      var result: CompareResult
      do {
        result = try StoredResults.requirePlans(of: stored, in: RunDirectory(existing: directory))
      } catch {
        throw CommandFailure(ExitStatus.corrupt, "\(error)")
      }
      if isBundle {
        result.run.identity.directory = name
        result.control?.identity.directory = name + "/control"
      }
      return result
    }
  }

  /// Calls `body`; its errors name the bundle instead of the scratch directory.
  package func namingErrors<Value>(_ body: () throws -> Value) throws -> Value {
    do {
      return try body()
    } catch {
      let failure = CommandFailure(error)
      guard isBundle else { throw failure }
      throw CommandFailure(failure.status, failure.message.replacing(directory, with: name))
    }
  }
}
