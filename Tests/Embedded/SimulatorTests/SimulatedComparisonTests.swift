import Judging
import Report
import Testing

@Suite struct SimulatedComparisonTests {
  /// Ten seeds of 100 confirmed messages; the mirrored queue loses 5 in each of the first two.
  private static var comparison: SimulatedComparison {
    let seeds = (0..<10).map { seed -> [SimulatedComparison.Sample] in
      let handling = seed < 4 ? "ignore" : "autoheal"
      var quorum = SimulatedComparison.Sample(label: "quorum", partitionHandling: handling)
      quorum.losses.confirmed = 100
      var mirrored = quorum
      mirrored.label = "mirrored"
      if seed < 2 {
        mirrored.losses.lost = 5
        mirrored.causes = [SimulatedComparison.CauseCount(cause: "L3", messages: 5)]
      }
      return [mirrored, quorum]
    }
    return SimulatedComparison(seeds: seeds)
  }

  @Test func rowsPoolTheSeeds() {
    let comparison = Self.comparison
    #expect(comparison.rows.map(\.frequency.value) == [0.2, 0])
    #expect(comparison.rows.map(\.lossRate.value) == [0.01, 0])
    #expect(comparison.rows[0].lossRate.interval?.contains(0.01) == true)
    #expect(comparison.partitionHandlings == ["autoheal", "ignore"])
    #expect(comparison.rows[0].frequencyByHandling.map(\.value) == [0, 0.5])
    #expect(comparison.causes == [SimulatedComparison.CauseCount(cause: "L3", messages: 10)])
  }

  @Test func bothReportsShowIntervalsAndSayThatItIsAModel() {
    let report = SimulationReport(Self.comparison)
    let terminal = report.terminalText(TerminalStyle(colour: false, width: 80))
    #expect(terminal.split(separator: "\n").allSatisfy { $0.count <= 80 })
    for text in [terminal, report.html] {
      #expect(text.contains("20 (2.5–55.6)"))
      #expect(text.contains("This is a model"))
    }
    #expect(report.html.contains("<svg"))
  }
}
