import Exploration
import Judging
import Locks

/// Shows the progress of a search on standard error.
final class ExplorationConsole: Sendable {
  private let isQuiet: Bool
  private let interval: Duration = Terminal.isInteractive ? .seconds(10) : .seconds(60)
  private let lastProgress = Lock(Duration.zero)

  init(isQuiet: Bool) {
    self.isQuiet = isQuiet
  }

  func show(_ event: Explorer.Event) {
    switch event {
    case .warning(let text): Terminal.complain("warning: \(text)")
    case .found(let finding):
      let place = finding.directory.map { " in " + $0 } ?? ""
      tell("found \(finding.signature.text)\(place)", at: finding.firstSeen.elapsed)
    case .verifying(let finding, let elapsed):
      tell("verifying \(finding.signature.text)", at: elapsed)
    case .progress(let tally, let findings, let elapsed):
      guard elapsed - lastProgress.withLock({ $0 }) >= interval else { return }
      lastProgress.withLock { $0 = elapsed }
      let counts = [
        Readable.counted(tally.runs, "run"), Readable.counted(findings, "finding"),
        "\(Readable.count(tally.inconclusive)) inconclusive",
      ]
      tell(counts.joined(separator: ", "), at: elapsed)
    }
  }

  private func tell(_ text: String, at elapsed: Duration) {
    if isQuiet { return }
    Terminal.tell("explore, \(Readable.duration(elapsed)): \(Readable.printable(text))\n")
  }
}
