import Program
import CanonicalJSON
import Hosts
import Judging
import Testing

@testable import Nightly

@Suite struct NightPublisherTests {
  private let bed: ScratchStore

  init() throws {
    bed = try ScratchStore()
  }

  @discardableResult
  private func publish(_ night: Night) throws -> NightSummary {
    try NightPublisher.publish(bed.add(night), in: bed.store)
  }

  private func summary(in directory: String) throws -> JSONReader {
    JSONReader(try JSONValue(parsing: bed.text(directory + "/summary.json")), path: "summary")
  }

  private func statuses(in directory: String) throws -> [String] {
    try summary(in: directory).array("findings").map { try $0.string("status") }
  }

  @Test func aLateNightUpdatesTheLaterOnes() throws {
    try publish(bed.night(2, findings: [sampleLoss]))
    #expect(try statuses(in: "latest") == ["new"])
    let late = try publish(bed.night(1, findings: [sampleLoss]))
    #expect(late.findings.map { $0.status } == [.new])
    #expect(try summary(in: "latest").string("night") == "night-2")
    #expect(try statuses(in: "latest") == ["still-failing"])
    #expect(try NightPublisher.openFindings(in: bed.store).map { $0.failures } == [2])
  }

  @Test(arguments: ["night.json", "status.json", "records/losing-100.json"])
  func aDamagedOldNightIsAWarning(name: String) throws {
    let old = try publish(bed.night(1)).night.plan.id
    let file = "nights/night-1/" + name
    try bed.write("{", to: file)
    let tonight = try publish(bed.night(2))
    #expect(tonight.exitCode == 0)
    #expect(tonight.warnings.map { $0.contains(file) } == [true])
    #expect(tonight.terminalText(store: "store").contains(file))
    #expect(bed.failure { _ = try NightPublisher.publish(old, in: bed.store) }?.status == 65)

    LocalHost().remove(bed.path("index.html"))
    let failure = bed.failure { _ = try NightPublisher.rebuild(bed.store) }
    #expect(failure?.status == 65)
    #expect(failure?.message.contains(file) == true)
    #expect(bed.text(file) == "{")
    #expect(Paths.isFile(bed.path("index.html")))
  }

  @Test func pagesDoNotLinkToPrunedRuns() throws {
    try publish(bed.night(1, findings: [sampleLoss]))
    try publish(bed.night(2))
    let link = "runs/losing-100/report.html"
    #expect(bed.text("nights/night-1/index.html").contains(link))
    var closing = bed.night(3, runs: FindingTracker.closingRuns)
    closing.plan.retention = Retention(nights: 2)
    try publish(closing)
    #expect(bed.names(in: "nights/night-1/runs").isEmpty)
    for directory in ["nights/night-1", "nights/night-2", "nights/night-3", "."] {
      #expect(!bed.text(directory + "/index.html").contains(link), "\(directory)")
    }
  }

  @Test func aRebuildWritesEveryNight() throws {
    #expect(try NightPublisher.rebuild(bed.store) == nil)
    let count = Dashboard.nightsShown + 1
    for number in 1...count { try bed.store.save(bed.night(number).plan) }
    #expect(try NightPublisher.rebuild(bed.store)?.night.plan == bed.night(count).plan)
    for number in 1...count {
      let names = bed.names(in: "nights/night-\(number)")
      #expect(names.contains("index.html") && names.contains("summary.md"), "\(number)")
    }
  }
}
