import ArgumentParser
import Campaign
import Environment
import Glibc
import Harness
import Judging
import Report
import Store

/// Comparisons one after the other, and what they say together.
struct JobSeries {
  var jobs: [Job]
  /// Whether a run takes over the cluster of the one before, or boots its own.
  var sharesCluster = false
  /// After how long no other run begins.
  var budget: Duration?

  /// Runs them, a line each, and ends the program: 1 if one came out invalid or not as expected,
  /// else 2 if one could not decide, else as the first one that could not be carried out, else 0.
  func run() async throws {
    guard sharesCluster else { Glibc.exit(try await carryOut(in: nil)) }
    let shared = try SharedCluster(for: jobs.flatMap { [$0.control, $0.plan].compactMap(\.self) })
    let end: @Sendable () async -> Void = {
      await shared.end()
      for left in await shared.takeLeft() { Terminal.complain("still there: \(left)") }
    }
    let code = try await InterruptWatch.run {
      do {
        let code = try await carryOut(in: shared)
        await end()
        return code
      } catch {
        await end()
        throw error
      }
    } end: {
      Terminal.complain("interrupted: taking the cluster down; finished runs have their results")
      await end()
    }
    Glibc.exit(code)
  }

  private func carryOut(in shared: SharedCluster?) async throws -> Int32 {
    let clock = MonotonicClock()
    var results: [CompareResult] = []
    var codes: Set<Int32> = []
    var failure: Int32?
    for (place, job) in jobs.enumerated() {
      if let budget, place > 0, clock.now() - .zero >= budget {
        Terminal.say("the budget is spent: \(place) of \(jobs.count) runs were begun")
        break
      }
      let schedule = job.plan.schedule.name
      let name = "run \(place + 1) of \(jobs.count): \(schedule), seed \(job.plan.seed)"
      do {
        let ending = try await job.carryOut(in: shared)
        results.append(ending.result)
        codes.insert(ending.trouble == nil ? ending.exitCode : ExitStatus.failure)
        Terminal.say("\(name): \(Self.words(ending)) \(ending.result.run.identity.directory)")
        if let trouble = ending.trouble { Terminal.complain("not all reports: \(trouble)") }
      } catch {
        if await shared?.isOver == true { return ExitStatus.interrupted }
        let reason = CommandFailure(error)
        Terminal.complain("\(name): \(reason.message)")
        failure = failure ?? reason.status
        // What this machine or the command line lacks, the next run lacks as well.
        if [ExitStatus.usage, ExitStatus.unavailable].contains(reason.status) { break }
      }
      if await shared?.isOver == true { return ExitStatus.interrupted }
    }
    if !results.isEmpty { try tell(results) }
    return codes.contains(1) ? 1 : codes.subtracting([0]).min() ?? failure ?? 0
  }

  private static func words(_ ending: Job.Ending) -> String {
    let verdict = ending.result.verdict.rawValue
    guard let outcomes = ending.result.outcomes else { return "\(verdict)." }
    return outcomes.allSatisfy(\.isMet)
      ? "\(verdict), as expected." : "\(verdict), not as expected."
  }

  /// Prints the table and writes the page about all runs.
  private func tell(_ results: [CompareResult]) throws {
    Terminal.say("\n" + CampaignTable(results).text)
    let first = RunDirectory(existing: results[0].run.identity.directory)
    let path = first.path + "-and-\(results.count - 1)-more.html"
    let page = CampaignPage(results, lost: LostMessages.ofRepeats(in: results)).text
    try first.write(Array(page.utf8), to: path)
    Terminal.say("Read   \(Readable.printable(path)), in a browser")
  }
}
