import ArgumentParser
import Evidence
import Program
import Hosts
import Judging
import Nightly
import Rehearsal
import Store

/// `stoat verify`: whether the files of a run are what they were, and say what its history says.
struct Verify: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "verify",
    abstract: "Verify that results are unchanged, and who signed them.",
    discussion: """
      Answers three questions: do the files match the digests in the manifest, do the recorded \
      counts and verdicts follow from the plan and the history, and who signed the manifest? If a \
      checker was fixed after the run, both results are shown. Wording, the environment and \
      reports rendered by another version are protected only by the manifest and its signature.

      In an assessment or a night, every run is verified in this way, and the summaries are \
      compared with the results.

      Exit codes: 0 verified, 65 a check failed, 2 a check could not be made.

      Example:
        stoat verify run.tar.gz --signers allowed_signers
      """)

  @Argument(
    help: "Bundles, or directories of runs, assessments, rehearsals, nights or stores.",
    completion: .file())
  var runs: [String]

  @Option(
    help: """
      A file of trusted signers, in the allowed signers format of ssh-keygen(1). Verification \
      fails unless one of them signed the manifest. (default: accept any key, or no signature)
      """,
    completion: .file())
  var signers: String?

  func run() async throws {
    let trusted: AllowedSigners?
    do {
      trusted = try signers.map { try AllowedSigners(path: $0) }
    } catch {
      throw CommandFailure.usage("--signers: \(error)")
    }
    // An interrupt ends the process through exit(), which removes an unpacked bundle.
    let status = try await InterruptWatch.run(
      { try await Self.verify(runs, signers: trusted) }, end: {})
    if status != 0 { throw ExitCode(status) }
  }

  /// The worst exit code.
  private static func verify(_ paths: [String], signers: AllowedSigners?) async throws -> Int32 {
    var worst: Int32 = 0
    for path in paths {
      guard Paths.isFile(path) || Paths.isDirectory(path) else {
        throw CommandFailure.usage("\(path): no such file or directory")
      }
      if paths.count > 1 { Terminal.say("== \(Readable.printable(path))") }
      let points = try await verify(path: path, signers: signers)
      let isOutdated = points?.contains(where: \.isWarning) == true
      let changes =
        points.flatMap(RunVerification.verdictChanges)
        ?? (isOutdated ? "a pass of that release may be wrong; see above" : nil)
      let isGood: Bool? = if let points { RunVerification.isGood(points) } else { false }
      switch isGood {
      case .some(true): Terminal.say("verified" + (changes.map { ", but " + $0 } ?? ""))
      case .some(false):
        Terminal.say("verification failed" + (changes.map { "; " + $0 } ?? ""))
        worst = ExitStatus.corrupt
      case .none:
        Terminal.say(
          "inconclusive: no check failed, but those marked ? could not be made"
            + (changes.map { "; " + $0 } ?? ""))
        worst = max(worst, ExitStatus.unknown)
      }
    }
    return worst
  }

  /// Nil if the bundle is corrupt.
  private static func verify(path: String, signers: AllowedSigners?) async throws
    -> [RunVerification.Point]?
  {
    guard Paths.isFile(path) else {
      let directory = try NightEvidence(at: path)?.directory ?? RunDirectory(existing: path)
      return try await show(directory, isBundle: false, signers: signers)
    }
    do {
      return try await RunBundle.withContent(of: path) { directory in
        try await show(directory, isBundle: true, signers: signers)
      }
    } catch let failure as CommandFailure where failure.status == ExitStatus.corrupt {
      Terminal.complain(failure.message)
      return nil
    }
  }

  /// Prints the answer to each question.
  private static func show(
    _ directory: RunDirectory, isBundle: Bool, signers: AllowedSigners?
  ) async throws -> [RunVerification.Point] {
    let isNight = RunBundle.isNight(directory)
    let assessment = AssessmentFiles(at: directory.path)
    let rehearsal = RehearsalFiles(at: directory.path)
    let subject =
      isNight ? "night" : rehearsal != nil ? "rehearsal" : assessment == nil ? "run" : "assessment"
    var points = try await onOwnThread { () throws -> [RunVerification.Point] in
      if isNight { return NightVerification(of: directory, isBundle: isBundle).points }
      if let rehearsal { return rehearsal.verify(isBundle: isBundle) }
      if let assessment { return AssessmentVerification(of: assessment, isBundle: isBundle).points }
      return try RunVerification(of: directory.path, isBundle: isBundle).points
    }
    let signature = await ManifestSignature.check(directory, signers: signers)
    points.append(signature)
    for question in RunVerification.Question.allCases {
      Terminal.say(heading(question, about: subject))
      for point in points where point.question == question {
        Terminal.say("  \(mark(point.status)) \(Readable.printable(point.text))")
      }
    }
    return points
  }

  private static func heading(_ question: RunVerification.Question, about subject: String) -> String
  {
    switch question {
    case .files: "Are the files intact?"
    case .results: "Do the results follow from the \(subject == "run" ? "history" : "histories")?"
    case .signature: "Who signed the \(subject)?"
    }
  }

  private static func mark(_ status: RunVerification.Status) -> String {
    switch status {
    case .passed: "✓"
    case .failed: "✗"
    case .unknown: "?"
    case .note: "-"
    }
  }
}
