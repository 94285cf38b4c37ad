import Foundation
import Hosts
import Store
import TestNeeds
import TestSupport
import Testing

/// Run directories written by hand, each the example of a kind, and what has to be said of them by
/// whoever is asked. Their reports are made anew first.
@Suite(.needs(.processes)) struct StoredRunsTests {
  /// A command about a run, and what is right.
  struct Case: Sendable, CustomStringConvertible {
    var description: String
    var command: [String]
    var runs: [String]
    var codes: [Int32]
    var has: [String] = []
    var lacks: [String] = []
  }

  static let cases: [Case] = [
    Case(
      description: "a fault after all traffic exercises nothing", command: ["check", "--verbose"],
      runs: ["clean-faulted"], codes: [2], has: ["saw no traffic"], lacks: ["lost none"]),
    Case(
      description: "the same for one guarantee", command: ["check", "--checker", "at-least-once"],
      runs: ["clean-faulted"], codes: [2], has: ["saw no traffic"]),
    Case(
      description: "the same for programs", command: ["check", "--json"],
      runs: ["clean-faulted"], codes: [2]),
    Case(
      description: "planned faults that never happened", command: ["check"], runs: ["nofaults"],
      codes: [2]),
    Case(
      description: "planned faults that never happened, for programs",
      command: ["check", "--json"], runs: ["nofaults"], codes: [2]),
    Case(
      description: "planned faults that never happened, one guarantee alone",
      command: ["check", "--checker", "at-least-once"], runs: ["nofaults"], codes: [2],
      has: ["never began"]),
    Case(
      description: "no fault happened, so that nothing is as valid as expected",
      command: ["report", "--expect", "mirrored:valid"], runs: ["nofaults"], codes: [1],
      has: ["NOT met"]),
    Case(
      description: "nothing was delivered and nothing proved",
      command: ["report", "--expect", "mirrored:lost=0"], runs: ["undrained-unproved"], codes: [1],
      has: ["NOT met", "true value may be higher"]),
    Case(
      description: "nothing was delivered: nobody says that nothing was lost",
      command: ["report"], runs: ["undrained-unproved"], codes: [0], has: ["loss is unknown"],
      lacks: ["lost none"]),
    Case(
      description: "a message that was given back and is gone is lost",
      command: ["report", "--expect", "mirrored:lost=0"], runs: ["dropped"], codes: [1],
      has: ["1 delivered, then gone"]),
    Case(
      description: "and the headline says so", command: ["report"], runs: ["dropped"], codes: [0],
      has: ["lost 1 of 150", "delivered, then gone"], lacks: ["lost none of 150"]),
    Case(
      description: "sure losses count over many runs",
      command: ["report", "--format", "matrix"], runs: ["clean-faulted", "lost-unproved"],
      codes: [0], has: ["in 1 of 1 run", "1 more run inconclusive"], lacks: ["in 0 of 1 run"]),
    Case(
      description: "a lossy run alone was measured", command: ["report", "--format", "matrix"],
      runs: ["lost-unproved"], codes: [0], has: ["in 1 of 1 run"], lacks: ["nothing was measured"]),
    Case(
      description: "the table counts the same", command: ["report", "--format", "table"],
      runs: ["undrained-unproved", "lost-unproved"], codes: [0],
      has: ["1 more run cannot tell"], lacks: ["in 0 of"]),
    Case(
      description: "a run that is named three times counts once",
      command: ["report", "--format", "matrix"],
      runs: ["lost-unproved", "lost-unproved", "lost-unproved"], codes: [0],
      has: ["in 1 of 1 run", "more than once"]),
    Case(
      description: "a directory full of runs, one of which has no results",
      command: ["report", "--format", "table"], runs: ["night"], codes: [0],
      has: ["left out", "night/cut has no results.json", "in 1 of 1 run"]),
    Case(
      description: "a run without results alone", command: ["report"], runs: ["night/cut"],
      codes: [64], has: ["no results.json"]),
  ]

  private let scratch: ScratchDirectory

  init() throws {
    scratch = try ScratchDirectory()
    let folder = URL(filePath: #filePath).resolvingSymlinksInPath().deletingLastPathComponent()
      .appending(path: "Runs")
    for name in ["clean-faulted", "dropped", "lost-unproved", "nofaults", "undrained-unproved"] {
      try FileManager.default.copyItem(
        atPath: folder.appending(path: name).path, toPath: scratch.file(name))
    }
    try FileManager.default.createDirectory(
      atPath: scratch.file("night"), withIntermediateDirectories: false)
    for (name, copy) in [("lost-unproved", "whole"), ("dropped", "cut")] {
      try FileManager.default.copyItem(
        atPath: folder.appending(path: name).path, toPath: scratch.file("night/\(copy)"))
    }
    try FileManager.default.removeItem(atPath: scratch.file("night/cut/results.json"))
  }

  @Test(arguments: cases) func isSaid(_ run: Case) async throws {
    let paths = run.runs.map { scratch.file($0) }
    for path in Set(paths.map { $0.hasSuffix("night") ? $0 + "/whole" : $0 })
    where !path.hasSuffix("cut") {
      _ = try await StoatProgram.run(["check", "--update", path])
    }
    let result = try await StoatProgram.run(run.command + paths)
    let said = result.output + result.errors
    #expect(run.codes.contains { result.ending == .exited($0) }, "\(result.ending): \(said)")
    for text in run.has { #expect(said.words.contains(text), "\(said)") }
    for text in run.lacks { #expect(!said.words.contains(text), "\(said)") }
  }
}

extension String {
  /// The text without line breaks, which stand where the terminal wants them.
  fileprivate var words: String {
    split(whereSeparator: \.isWhitespace).joined(separator: " ")
  }
}
