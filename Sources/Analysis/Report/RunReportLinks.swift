import Judging

/// The relative path of each run's report, by run directory.
struct RunReportLinks {
  let paths: [String: String]

  func url(of result: CompareResult?) -> String? {
    guard let result, let path = paths[result.run.identity.directory] else { return nil }
    return RichText.url(ofPath: path)
  }

  /// `losing, seed 1`, linked to the run.
  func span(_ result: CompareResult) -> RichText {
    .link("\(result.run.schedule.name), seed \(result.run.identity.seedText)", to: url(of: result))
  }

  func line(_ results: [CompareResult]) -> RichText {
    RichText(joining: results.map { span($0) }, separator: "; ")
  }
}
