import Environment
import Testing

@Suite struct WrittenDurationTests {
  private static let accepted: [(String, Int64)] = [
    ("0", 0), ("0s", 0), ("1ns", 1), ("2us", 2_000), ("250ms", 250_000_000),
    ("05s", 5_000_000_000), ("2m", 120_000_000_000), ("1h", 3_600_000_000_000),
    ("9223372036854775807ns", Int64.max), ("1.5s", 1_500_000_000), (".5s", 500_000_000),
    ("90 s", 90_000_000_000), ("1m30s", 90_000_000_000), ("1m 30s", 90_000_000_000),
    ("1.5m", 90_000_000_000), ("2min", 120_000_000_000), (" 2 Minutes ", 120_000_000_000),
    ("5S", 5_000_000_000), ("5\u{A0}sec", 5_000_000_000), ("1d", 86_400_000_000_000),
    ("12.5 \u{B5}s", 12_500), ("3\u{3BC}s", 3_000), ("4 min 05 s", 245_000_000_000),
    ("1 h 02 min", 3_720_000_000_000), ("5.0 seconds", 5_000_000_000),
    ("43.646231 s", 43_646_231_000), ("1,200 s", 1_200_000_000_000),
    ("9007199.254740993s", 9_007_199_254_740_993),
  ]

  @Test(arguments: accepted)
  func numbersWithUnits(text: String, nanoseconds: Int64) {
    let duration = Duration.nanoseconds(nanoseconds)
    #expect(Duration(written: text) == duration)
    #expect(Duration(written: duration.written) == duration)
  }

  @Test(
    arguments: [
      "", "s", "5", "1.5", "-5s", "+5s", "1m30", "1m0", "30s1m", "1s1s", "1,5s", "0,500s", "1.s",
      "1..2s", "1:30", "1e3s", "5 parsecs", "0.5ns", "٣s", "1\u{308}s", "9223372036854775808ns",
      "2562048h", String(repeating: "9", count: 60) + "d",
    ])
  func anythingElseIsRefused(text: String) {
    #expect(Duration(written: text) == nil)
  }

  @Test(
    arguments: [
      ("90", "90s or 90ms"), ("1,5s", "1.5s"), ("-1s", "not negative"), ("soon", "1m30s"),
    ])
  func aRefusalSaysWhatToWrite(text: String, advice: String) {
    #expect(Duration.expectedForm(insteadOf: text).contains(advice))
  }
}
