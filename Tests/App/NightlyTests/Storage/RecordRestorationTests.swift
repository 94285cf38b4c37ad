import Program
import Planning
import CanonicalJSON
import Harness
import Hosts
import TestSupport
import Testing

@testable import Nightly

/// A night with two cells of one seed, no records, and a run directory of the second cell.
@Suite struct RecordRestorationTests {
  private let bed: ScratchStore
  private let plan: NightPlan
  private let file: String

  init() throws {
    let bed = try ScratchStore()
    let source = "Tests/Fixtures/4bac84a/embedded"
    let runPlan = try TestPlan(parsing: ProjectFiles.text(source + "/plan.json"))
    let spec = RunSpec(plan: runPlan, system: SystemSpec(.embedded))
    var other = spec
    other.system.plantedBugs = ["M1"]
    let cells = [other, spec].map { (spec: RunSpec) -> Cell in
      Cell(id: CellID(of: spec, settings: []), label: "kill-leader", settings: [])
    }
    let records = cells.map { sampleRecord($0, seed: runPlan.seed) }
    let plan = sampleNight(1, cells: cells, records: records).plan
    try bed.store.save(plan)
    let run = "nights/night-1/runs/run"
    try LocalHost().makeDirectory(bed.path(run))
    try bed.write(spec.json.text(), to: run + "/spec.json")
    try bed.write(ProjectFiles.text(source + "/results.json"), to: run + "/results.json")
    self.bed = bed
    self.plan = plan
    file = "nights/night-1/records/\(plan.runs[2].key).json"
  }

  @Test(arguments: [false, true])
  func aLostRecordIsRestored(isCorrupt: Bool) throws {
    if isCorrupt { try bed.write("{", to: file) }
    let summary = try #require(try NightPublisher.rebuild(bed.store))
    let records = summary.night.records
    #expect(records.map { $0.run } == [plan.runs[2]])
    #expect(records.first?.directory == "run")
    #expect(records.first?.outcome?.verdict == Verdict.valid)
    #expect(bed.text(file + ".corrupt") == (isCorrupt ? "{" : ""))
  }

  @Test func aRecordOfALaterVersionIsNotReplaced() throws {
    let text = "{\"format\": \"stoat-run-record\", \"version\": 2}"
    try bed.write(text, to: file)
    #expect(bed.failure { _ = try NightPublisher.rebuild(bed.store) }?.status == 65)
    #expect(bed.text(file) == text)
  }
}
