import Judging
import Report

/// Says by when the next night should have started. The page is static, so its script decides
/// whether that time has passed.
struct DueNotice {
  private static let day = 86_400

  /// Oldest first.
  let nights: [Night]

  /// Unix seconds: half a day after the usual interval, which is at least a day.
  var deadline: Int? {
    let starts = nights.suffix(8).map(\.plan.started)
    let gaps = zip(starts, starts.dropFirst()).map { $1 - $0 }.sorted()
    let interval = gaps.isEmpty ? Self.day : max(Self.day, gaps[(gaps.count - 1) / 2])
    return starts.last.map { $0 + interval + Self.day / 2 }
  }

  var markup: Markup {
    guard let deadline, let last = nights.last else { return Markup() }
    func time(_ seconds: Int) -> String {
      Readable.time(unixNanoseconds: Int64(seconds) &* 1_000_000_000)
    }
    let overdue =
      "The next night is overdue. The last one started at \(time(last.plan.started)), so these "
      + "results may be outdated. Check the job that runs stoat nightly, and its log."
    return Markup.tag(
      "div",
      [
        "id": "overdue", "class": "verdict doubtful", "role": "alert", "hidden": "hidden",
        "data-due": String(deadline),
      ],
      DashboardPage.paragraph(overdue))
      + .tag(
        "noscript", [:],
        DashboardPage.paragraph("The next night is due by \(time(deadline)).", style: "note"))
  }
}
