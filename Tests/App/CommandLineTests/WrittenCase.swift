import Foundation
import Hosts
import Testing
import TestSupport

/// A history in a file, how it is checked, and what has to come of it: a line of a file `EXPECTED`
/// with the name of the history, the options of `stoat check`, the exit code, a part of what is
/// said (or nothing) and why that is right, with a tab between them.
struct WrittenCase: Sendable, CustomTestStringConvertible {
  var folder: String
  var file: String
  var options: [String]
  var status: Int32
  var text: String
  var why: String

  var testDescription: String { "\(file) \(options.joined(separator: " ")): \(why)" }

  /// Where the cases of a folder beside the tests are.
  static func path(of folder: String) -> String {
    "/" + #filePath.split(separator: "/").dropLast().joined(separator: "/") + "/\(folder)"
  }

  /// The cases of a folder; none if a line cannot be read.
  static func all(in folder: String) -> [WrittenCase] {
    let path = path(of: folder)
    let text = (try? String(contentsOfFile: "\(path)/EXPECTED", encoding: .utf8)) ?? ""
    let cases = text.split(separator: "\n").map { line -> WrittenCase? in
      let parts = line.split(separator: "\t", omittingEmptySubsequences: false).map(String.init)
      guard parts.count == 5, let status = Int32(parts[2]) else { return nil }
      return WrittenCase(
        folder: path, file: parts[0], options: parts[1].split(separator: " ").map(String.init),
        status: status, text: parts[3], why: parts[4])
    }
    return cases.contains { $0 == nil } ? [] : cases.compactMap(\.self)
  }

  /// Requires that every history of a folder has a line, and every line its history.
  static func expectWhole(_ folder: String, besides others: Set<String> = []) throws {
    let files = try FileManager.default.contentsOfDirectory(atPath: path(of: folder))
    let named = Set(all(in: folder).map(\.file))
    #expect(Set(files).subtracting(others) == named.union(["EXPECTED"]))
  }

  /// Checks the history and compares.
  func expectAnswer() async throws {
    let result = try await StoatProgram.run(["check"] + options + ["\(folder)/\(file)"])
    #expect(result.ending == .exited(status), "\(result.output)\(result.errors)")
    #expect(
      text.isEmpty || (result.output + result.errors).contains(text),
      "\(result.output)\(result.errors)")
  }
}
