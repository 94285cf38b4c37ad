import Hosts
import Program
import TestNeeds
import TestSupport
import Testing

/// Where `stoat heal` looks if no directory is named.
@Suite(.needs(.processes)) struct HealSearchTests {
  @Test(arguments: ["1-assessment-1", "1-rehearsal-in-place-1"])
  func itFindsTheRunsOfASeries(series: String) async throws {
    let scratch = try ScratchDirectory()
    for folder in ["runs", "runs/\(series)", "runs/\(series)/run"] {
      try Paths.makeDirectory(scratch.file(folder))
    }
    try scratch.write("runs/\(series)/run/undo.jsonl", "")
    let result = try await StoatProgram.run(["heal"], in: scratch.path)
    #expect(result.output.contains("in 1 run directory"), "\(result.output)\(result.errors)")
  }
}
