import Hosts
import Judging
import Operations
import Report
import Store
import TestSupport
import Testing

@testable import Nightly

@Suite struct DashboardTests {
  private let scratch: ScratchDirectory
  private let first = sampleCell("first")
  private let second = sampleCell("second")

  init() throws {
    scratch = try ScratchDirectory()
  }

  private func summaries(_ nights: [Night]) -> [NightSummary] {
    var tracker = FindingTracker()
    return nights.map { tracker.add($0) }
  }

  private func page(of nights: [Night]) throws -> String {
    let last = try #require(summaries(nights).last)
    return NightPage(last, directory: scratch.path).text
  }

  private func create(_ path: String) throws {
    let folder = path.split(separator: "/").dropLast().joined(separator: "/")
    try RunDirectory.makeDirectories(scratch.file(folder))
    try scratch.write(path, "text")
  }

  /// The values of an attribute, in the order of the page.
  private func values(of attribute: String, in page: String) -> [String] {
    let pieces: [Substring] = page.split(separator: " \(attribute)=\"")
    return pieces.dropFirst().map { piece in String(piece.prefix { $0 != "\"" }) }
  }

  @Test func aRunningNightHasNoResultYet() throws {
    let ended = sampleNight(1, cells: [first], records: [sampleRecord(first, seed: 1)])
    var running = sampleNight(2, cells: [first], records: [sampleRecord(first, seed: 2)])
    (running.records, running.status.phase) = ([], .running)
    let index = IndexPage(recent: summaries([ended, running]), earlier: []).text
    let own = try page(of: [ended, running])
    #expect(index.contains("<h1>Night night-1</h1>") && !own.contains("Exit code"))
    for text in [index, own] { #expect(!text.contains("killed") && !text.contains("did not run")) }
  }

  @Test func equalLabelsOfDifferentNightsShowWhatDiffers() {
    let plain = Cell(id: first.id, label: "none", settings: [Cell.Setting("scenario", "none")])
    let planted = Cell(
      id: second.id, label: "none", settings: plain.settings + [Cell.Setting("plant-bug", "M20")])
    let nights = [plain, planted].enumerated().map {
      sampleNight($0 + 1, cells: [$1], records: [sampleRecord($1, seed: 1)])
    }
    #expect(
      CellHistory.all(in: summaries(nights)).map(\.cell.label) == ["none, plant-bug M20", "none"])
  }

  @Test func gridTellsNotRunFromAbsent() {
    var one = sampleNight(1, cells: [first], records: [sampleRecord(first, seed: 1)])
    one.records.removeLast()
    let lossy = sampleRecord(second, seed: 2, findings: [sampleLoss])
    let two = sampleNight(
      2, cells: [second, first], records: [lossy, sampleRecord(first, seed: 2)])
    let text = IndexPage(recent: summaries([one, two]), earlier: []).text
    let boxes = values(of: "class", in: text).filter { $0.hasPrefix("box ") }
    #expect(Array(boxes.suffix(4)) == ["box failing", "box absent", "box passed", "box not-run"])
    let links = values(of: "href", in: text).filter { $0.contains("#cell-") }
    let expected = [
      "nights/night-2/index.html#cell-second", "nights/night-2/index.html#cell-first",
      "nights/night-1/index.html#cell-first",
    ]
    #expect(links == expected)
  }

  @Test func trendsShowTheWorstRunOfOneConfigurationAndLeaveGaps() throws {
    let lossy = sampleRecord(first, seed: 1, findings: [sampleLoss])
    var undecided = sampleRecord(first, seed: 4)
    undecided.outcome?.inconclusive = "the queues were not drained"
    let other = sampleRecord(second, seed: 1, findings: [sampleLoss])
    let nights = [
      sampleNight(1, cells: [first], records: [lossy, sampleRecord(first, seed: 2)]),
      sampleNight(2, cells: [second], records: [other]),
      sampleNight(3, cells: [first], records: [undecided]),
      sampleNight(4, cells: [first, second], records: [sampleRecord(first, seed: 5), other]),
    ]
    let history = try #require(CellHistory.all(in: summaries(nights)).first)
    let ids = nights.map(\.plan.id)
    let loss = TrendChart(.loss, of: history, nights: ids)
    let expected = [
      TrendChart.Series(queueType: .mirrored, values: [746, nil, nil, 0]),
      TrendChart.Series(queueType: .quorum, values: [0, nil, nil, 0]),
    ]
    #expect(loss.series == expected)
    // The axis ends at the value, 2 s, so the line is at the top.
    let outage = TrendChart(.outage, of: history, nights: ids).markup.source
    #expect(values(of: "d", in: outage).contains("M56 8M241 8L334 8"))
    #expect(outage.contains(">2 s</text>"))
  }

  @Test func nightListsEveryPlannedRun() throws {
    var failed = sampleRecord(first, seed: 3)
    failed.state = .failed
    failed.outcome = nil
    failed.errors = ["n1 did not start", "n2 did not start"]
    var expected = sampleLoss
    expected.isExpected = true
    let records = [
      sampleRecord(first, seed: 1), sampleRecord(first, seed: 2, findings: [sampleLoss]), failed,
      sampleRecord(second, seed: 1, findings: [expected]), sampleRecord(second, seed: 2),
    ]
    var night = sampleNight(1, cells: [first, second], records: records)
    night.records.removeLast()
    night.status.reason = "the time budget was spent"
    let text = try page(of: [night])
    let states = values(of: "data-status", in: text).suffix(6).map { status in
      String(status.prefix { $0 != " " })
    }
    #expect(states == ["passed", "failing", "incomplete", "accepted", "not-run", "passed"])
    #expect(text.contains("Attempt 2 could not run: n2 did not start"))
    #expect(text.contains("Not started: the time budget was spent"))
  }

  @Test func nightLinksOnlyToFilesThatExistInItsDirectory() throws {
    var shared = sampleRecord(first, seed: 2)
    shared.clusterDirectory = "cluster"
    let old = sampleRecord(first, seed: 9, findings: [sampleLoss])
    let lossy = sampleRecord(first, seed: 1, findings: [sampleLoss])
    try create("runs/first-1/report.html")
    try create("runs/first-1/nodes/n1/logs/r1@n1 #1.log")
    try create("runs/first-1/nodes/n1/logs/erl_crash.dump")
    try create("runs/first-2/report.html")
    try create("runs/cluster/nodes/n2/logs/stdout.log")
    let text = try page(of: [
      sampleNight(1, cells: [first], records: [old]),
      sampleNight(2, cells: [first], records: [lossy, shared, sampleRecord(first, seed: 3)]),
    ])
    let paths = values(of: "href", in: text).map { String($0.prefix { $0 != "#" }) }
    let links = Set(paths.filter { !$0.isEmpty })
    let expected: Set<String> = [
      "data:,", "assets/dashboard.css", "runs/first-1/report.html", "runs/first-2/report.html",
      "runs/first-1/nodes/n1/logs/r1%40n1%20%231.log", "runs/cluster/nodes/n2/logs/stdout.log",
    ]
    #expect(links == expected)
    #expect(text.contains("Pruned"))
    let outside = values(of: "data-store", in: text)
    #expect(outside == ["index.html", "nights/night-1/index.html#run-first-9"])
  }

  @Test(arguments: ["<script>x</script>", "\"><b>", "é<b>", "' onload='x"])
  func namesStayText(_ name: String) throws {
    let cell = sampleCell(name)
    let finding = RunFinding(
      FindingSignature(queueType: .quorum, guarantee: name, crashSite: name), detail: name)
    var record = sampleRecord(cell, seed: 1, findings: [finding])
    record.errors = [name]
    let nights = [sampleNight(1, cells: [cell], records: [record])]
    let index = IndexPage(recent: summaries(nights), earlier: []).text
    for text in [index, try page(of: nights)] {
      #expect(!text.contains(name))
      #expect(text.contains(Markup(name).source))
    }
  }

  @Test func aWarningIsShownOnce() throws {
    var summary = try #require(summaries([sampleNight(1, cells: [first], records: [])]).last)
    summary.warnings = ["a record is damaged"]
    let text = NightPage(summary, directory: scratch.path).text
    #expect(text.ranges(of: "a record is damaged").count == 1)
  }

  @Test func writesOnlyThePagesOfChangedNights() throws {
    let store = try NightStore(creating: scratch.file("store"))
    let nights = [1, 2].map { sampleNight($0, cells: [first], records: []) }
    let changed = [nights[1].plan.id]
    try Dashboard.write(recent: summaries(nights), earlier: [], changed: changed, in: store)
    let host = LocalHost()
    #expect(host.directoryEntries(store.path + "/nights") == ["night-2"])
    for directory in [store.path, store.path + "/nights/night-2"] {
      #expect(host.readText(directory + "/index.html")?.hasPrefix("<!DOCTYPE html>") == true)
      #expect(host.directoryEntries(directory + "/assets") == ["dashboard.css", "dashboard.js"])
    }
  }

  @Test(arguments: ["dashboard.css", "dashboard.js"])
  func embedsTheAssetFiles(_ name: String) throws {
    let asset = try #require(Dashboard.asset(named: name))
    let file = try ProjectFiles.text("Sources/App/Nightly/Assets/" + name)
    #expect(String(decoding: asset.bytes, as: UTF8.self).hasSuffix(file))
    #expect(Dashboard.asset(named: "../" + name) == nil)
  }

  @Test func listsAnOrdinaryRunsDirectory() throws {
    let results = try ProjectFiles.text("Tests/Fixtures/4bac84a/rabbitmq-loss/results.json")
    try create("old/a b/report.html")
    try scratch.write("old/a b/results.json", results)
    try create("stopped/plan.json")
    try create("damaged/results.json")
    try create("cluster/nodes/n1/logs/stdout.log")
    let runs = try ListedRun.all(in: scratch.path)
    #expect(Set(runs.compactMap(\.path)) == ["old/a b", "stopped", "damaged"])
    let times = runs.map(\.started)
    #expect(times == times.sorted(by: >))

    let text = try Dashboard.page(ofRunsIn: scratch.path)
    #expect(
      values(of: "data-status", in: text).sorted() == ["invalid", "unfinished", "unfinished"])
    #expect(values(of: "href", in: text).contains("old/a%20b/report.html"))
    #expect(text.contains(" of 304 confirmed messages"))

    try scratch.write("damaged/results.json", results)
    let repaired = try Dashboard.page(ofRunsIn: scratch.path)
    #expect(values(of: "data-status", in: repaired).filter { $0 == "invalid" }.count == 2)
  }
}
