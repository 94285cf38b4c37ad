import Applications
import Environment
import Harness
import Judging
package import Report

extension RehearsalResult {
  /// How long the clients waited in the run without faults.
  package var pauses: String? {
    guard let total = runs.first?.account.total, runs[0].account.verdict == .valid else {
      return nil
    }
    let waits = [
      ("Consumers", total.consumerPause), ("publishers to exchanges", total.publisherPause),
      ("publishers that name a queue", total.namedPublisherPause),
    ].filter { $0.1 > .zero }.map { "\($0.0.lowercased()) for \(Readable.duration($0.1))" }
    return "Without faults it took \(Readable.duration(total.duration)). At most, it paused "
      + Readable.list(waits) + "."
  }

  /// Stands beside the pauses; nil if no run was overloaded.
  package var overloadWarning: String? { MachineOverload.warning(of: runs.map(\.account.overload)) }

  /// One row per run.
  package var overview: DataTable {
    let rows = runs.map { run in
      let (word, tone): (String, Tone) =
        switch run.account.verdict {
        case .valid: ("passed", .good)
        case .invalid: ("failed", .bad)
        case .unknown: ("inconclusive", .doubtful)
        }
      let total = run.account.total
      return [RichText.text(run.title), RichText.text(word).toned(tone)] + total.counts
        + [.text(Readable.duration(total.consumerPause))]
    }
    return DataTable(
      "Runs", ["run", "result"] + Self.countColumns + [.figure("consumer pause")], rows: rows)
  }

  private static var countColumns: [DataTable.Column] {
    ["confirmed", "lost", "duplicates", "out of order"].map(DataTable.Column.figure)
  }

  /// How it differed from production, and each run by its steps.
  var details: [Block] {
    [
      .code([command]), .list(texts: notes),
      .text(
        "A message counts once for each of its queues, under the step in which it was published. "
          + "So the backlog counts under \"before\". A pause is the longest that one queue got no "
          + "publish or no ack within the step. A run with a fault ends once the queues have moved."
      ),
    ]
      + runs.map {
        .section("Run with \($0.title)", $0.findings + [.fold("By step", [.table($0.steps)])])
      }
  }
}

extension RehearsalResult.Run {
  /// Its faults, and all that went wrong.
  package var findings: [Block] {
    let rows = account.losses.prefix(30).map {
      [
        $0.queue, $0.route, Readable.count($0.count), $0.cause?.rawValue ?? "unexplained",
        $0.steps.joined(separator: ", "),
      ]
    }
    let columns: [DataTable.Column] = [
      .text("queue"), .text("route"), .figure("lost"), .text("cause"), .text("published in"),
    ]
    let rest = account.losses.count - rows.count
    return [
      .list(
        texts: account.faults + account.notes
          + (account.problems + account.doubts).map(Readable.sentence)),
      .table(DataTable("Lost messages", columns, texts: rows)),
      .text(rest > 0 ? "rehearsal.json lists \(rest) more rows." : nil),
      .text(advice),
    ]
  }

  /// Nil unless the user may have reason to accept all that went wrong.
  private var advice: String? {
    let failing = (account.findings ?? []).filter { $0.verdict == .invalid }
    let names = failing.map { finding in
      finding.kind == .stepFailed && account.isResumable
        ? RehearsalInput.scriptFindings : finding.kind.rawValue
    }.uniqued()
    let acceptable = ["expired", "broker-crashed", RehearsalInput.scriptFindings]
    guard !names.isEmpty, names.allSatisfy(acceptable.contains),
      account.problems.count == failing.count,
      account.losses.allSatisfy({ $0.cause == .expired })
    else { return nil }
    let remedy =
      names.contains("expired")
      ? "To keep such messages, raise the TTL during the migration; name any retry queue with "
        + "--retry-queues. " : ""
    return remedy + "If you accept this, pass --accept \(names.joined(separator: ","))."
  }

  fileprivate var steps: DataTable {
    let pauses = ["pause of publishers", "of publishers by name", "of consumers"]
    let rows = account.steps.map { step in
      [RichText.text(step.step), .text(Readable.duration(step.duration))] + step.counts
        + [step.publisherPause, step.namedPublisherPause, step.consumerPause].map {
          .text(Readable.duration($0))
        }
    }
    let columns = ["confirmed", "lost", "duplicates", "out of order"] + pauses
    return DataTable("Steps", ["step", .figure("time")] + columns.map { .figure($0) }, rows: rows)
  }
}

extension RunAccount.Figures {
  fileprivate var counts: [RichText] {
    [
      .text(Readable.count(confirmed)),
      RichText.text(Readable.count(lost)).toned(lost > 0 ? .bad : .plain),
      .text(Readable.count(duplicates)), .text(Readable.count(reordered)),
    ]
  }
}
