import Program
import RunFiles
import Checkers
import Glibc
import Harness
import Judging
import Report
import Store

extension CheckJob {
  /// Adds the explanations of what is violated in a history, or in that of a run.
  func explain(
    _ input: HistoryArgument, _ check: HistoryCheck, _ judged: Judged, _ choices: [CheckerChoice],
    _ answer: inout CheckAnswer
  ) throws {
    let found = try check.explanations(of: choices, in: judged, style: style)
    add(found.explanations, about: input, refuted: found.refuted, to: &answer)
    let foreign = check.foreignGuarantees
    if found.explanations.isEmpty {
      let subject = foreign.isEmpty ? "guarantee" : "guarantee that this program checks"
      answer.text.append("\nNo \(subject) is violated, so there is nothing to explain.")
    } else if input.isRun {
      addPictures(try check.pictures(of: judged), about: input, to: &answer)
    }
    if !foreign.isEmpty { answer.text.append("Note: \(ForeignGuarantees.note(about: foreign)).") }
    let hidden = isVerbose ? 0 : max(0, found.explanations.count - 1)
    if hidden + found.omitted > 0 {
      let advice =
        hidden > 0
        ? "--verbose shows more, with every step" : "select checkers with --checker to see them"
      let count = Readable.counted(hidden + found.omitted, "more violation")
      answer.text.append("\(count) not shown; \(advice).")
    }
  }

  private func addPictures(
    _ pictures: [(name: String, drawing: String)], about input: HistoryArgument,
    to answer: inout CheckAnswer
  ) {
    let directory = input.explanationDirectory
    let files = pictures.map {
      ExplainedFile(name: $0.name + ".svg", bytes: Array($0.drawing.utf8))
    }
    for file in files.prefix(isVerbose ? files.count : 1) {
      answer.text.append(Readable.printable("  losses:  \(directory)/\(file.name)"))
    }
    answer.writings.append { ExplainedFile.write(files, to: directory, removing: []) }
  }

  /// Prints the first explanation in brief, or with `isVerbose` all in full, and writes the files
  /// of all; those with `refuted` names, which may have been written earlier, go.
  func add(
    _ explanations: [HistoryExplanation], about input: HistoryArgument, refuted: [String],
    to answer: inout CheckAnswer
  ) {
    let directory = input.explanationDirectory
    var files: [ExplainedFile] = []
    for (place, explanation) in explanations.enumerated() {
      let stem = Self.fileName(explanation.name)
      var lines = isVerbose ? explanation.lines : explanation.briefLines
      files.append(ExplainedFile(name: stem + ".svg", bytes: Array(explanation.drawing.utf8)))
      lines.append(Readable.printable("  drawing: \(directory)/\(stem).svg"))
      if let excerpt = explanation.excerpt {
        files.append(ExplainedFile(name: stem + ".jsonl", bytes: excerpt))
        lines.append(Readable.printable("  excerpt: \(directory)/\(stem).jsonl"))
      }
      if isVerbose || place == 0 { answer.text.append("\n" + lines.joined(separator: "\n")) }
    }
    answer.writings.append { [files] in
      ExplainedFile.write(files, to: directory, removing: refuted.map(Self.fileName))
    }
  }

  /// A name without what means something in a path, and not longer than a name can be; queues may
  /// be called anything.
  static func fileName(_ name: String) -> String {
    var kept = ""
    for scalar in name.unicodeScalars {
      let isPlain =
        scalar.properties.isAlphabetic || scalar.properties.numericType != nil
        || scalar == "-" || scalar == "_"
      let character = isPlain ? Character(scalar) : "_"
      if kept.utf8.count + character.utf8.count > 120 { break }
      kept.append(character)
    }
    return kept
  }
}

/// A file that explains something.
struct ExplainedFile: Sendable {
  var name: String
  var bytes: [UInt8]

  /// Writes files to a directory, which need not exist, and removes what was written there of what
  /// is right now; what went wrong.
  static func write(
    _ files: [ExplainedFile], to directory: String, removing stems: [String]
  ) -> String? {
    do throws(StoreError) {
      if !files.isEmpty { try Paths.makeDirectory(directory) }
      for file in files { try SmallFile.replace("\(directory)/\(file.name)", with: file.bytes) }
    } catch {
      return error.description
    }
    for stem in stems {
      unlink("\(directory)/\(stem).svg")
      unlink("\(directory)/\(stem).jsonl")
    }
    return nil
  }
}
