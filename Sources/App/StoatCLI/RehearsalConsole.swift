import CanonicalJSON
import Environment
import Harness
import Judging
import Procedures
import Program
import Rehearsal
import Report

/// Shows a rehearsal on the terminal.
struct RehearsalConsole: Sendable {
  let isQuiet: Bool

  func show(_ event: Rehearser.Event) {
    switch event {
    case .outOfBudget(let skipped):
      Terminal.complain(
        "--budget is spent; for the other runs, pass --inject " + skipped.joined(separator: ","))
    case _ where isQuiet: break
    case .run(let number, let count, let title):
      Terminal.complain("run \(number) of \(count), \(title): starting the nodes")
    case .step(let step): Terminal.complain("  " + Readable.printable(step))
    case .ended(let run):
      Terminal.complain("  " + Readable.printable(run.trouble ?? "no confirmed message was lost"))
    }
  }

  /// Returns the exit code.
  func run(_ rehearser: Rehearser, of plan: RehearsalPlan) async throws -> Int32 {
    let stop: @Sendable () async -> Void = {
      for left in await rehearser.stop() { Terminal.complain("not cleaned up: \(left)") }
    }
    let result = try await InterruptWatch.run {
      do {
        let result = try await rehearser.run()
        await stop()
        return result
      } catch {
        // An interrupt is cleaning up, and ends the process; throwing now would cancel it.
        if rehearser.isStopped { try await Task.sleep(for: .seconds(600)) } else { await stop() }
        _ = try? rehearser.conclude()
        throw error
      }
    } end: {
      Terminal.complain("interrupted: taking the clusters down; finished runs have their results")
      await stop()
      _ = try? rehearser.conclude()
    }
    Terminal.say(summary(of: result, plan, in: rehearser.files))
    return result.verdict.exitCode
  }

  private func summary(of result: RehearsalResult, _ plan: RehearsalPlan, in files: RehearsalFiles)
    -> String
  {
    let paths = [
      ("runbook", RehearsalFiles.runbookName), ("script", Procedure.scriptName),
      ("page", RehearsalFiles.pageName),
    ]
    let facts = Block.facts(paths.map { ($0.0, .code(files.path($0.1))) })
    return result.summary(ending: [.text(plan.expiryWarning(after: result)), facts])
  }

  /// What `stoat check` says about a directory; nil if it is not that of a rehearsal.
  static func check(_ directory: String, asJSON: Bool) throws -> (text: String, verdict: Verdict)? {
    guard let result = try RehearsalFiles(at: directory)?.read() else { return nil }
    if asJSON, let warning = result.releaseWarning { Terminal.complain("warning: " + warning) }
    return (asJSON ? result.json.text() : result.summary(), result.verdict)
  }
}

extension RehearsalResult {
  fileprivate func summary(ending: [Block] = []) -> String {
    let details = runs.filter { $0.trouble != nil || $0.account.hasCaveats }.map {
      Block.section("Run with \($0.title)", $0.findings)
    }
    let blocks: [Block] =
      [
        .text(releaseWarning), .text(headline), .text(pauses), .table(overview),
        .text(overloadWarning),
      ] + details + ending
    return Document("Rehearsal: " + subject, opening: blocks).text(Terminal.style)
  }
}
