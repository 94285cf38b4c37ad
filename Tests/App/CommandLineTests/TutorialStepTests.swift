import Execution
import Foundation
import Hosts
import Systems
import TestNeeds
import TestSupport
import Testing

/// The steps of docs/tutorials that need no RabbitMQ. `make soak` runs the others.
@Suite(.needs(.processes)) struct TutorialStepTests {
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  /// The second command of this tutorial is that of `make demo`, so one run tests both.
  @Test func theFirstRunIsTheDemo() async throws {
    let page = try ProjectFiles.text("docs/tutorials/first-run.md")
    #expect(page.contains("\n\(RabbitMQInstallation.embeddedDemo)\n"))
    try await scratch.expectPageAgrees("first-run", steps: 3)

    let command = Command(
      ProjectFiles.root + "/scripts/test/demo", [scratch.file("first-run-2.txt")],
      environment: ["PATH": StoatProgram.path("") + ":/usr/bin:/bin", "HOME": "/tmp"],
      workingDirectory: scratch.file("first-run"))
    let result = try await LocalHost().run(command, timeout: .seconds(600))
    #expect(result.succeeded, "\(result.output)\(result.errors)")
  }

  @Test(arguments: [
    ("lost 7 of 310 messages\nVerdict: invalid\nExit code 1", true),
    ("lost 5 of 300 messages\nVerdict: valid\nExit code 1", false),
    ("lost 5 of 300 messages\nVerdict: invalid\nExit code 0", false),
    ("a quite different table stands here now, and more\nVerdict: invalid\nExit code 1", false),
  ])
  func onlyFiguresMayDifferMuch(printed: String, agrees: Bool) async throws {
    let compare =
      "import runpy, sys; print(runpy.run_path(sys.argv[1])['difference'](*sys.argv[2:]))"
    let shown = "lost 5 of 300 messages\nVerdict: invalid\nExit code 1"
    let command = Command(
      "/usr/bin/python3",
      ["-c", compare, ProjectFiles.root + "/scripts/test/tutorials", shown, printed])
    let result = try await LocalHost().run(command, timeout: .seconds(60))
    #expect(result.succeeded && (result.output == "None\n") == agrees, "\(result)")
  }
}

@Suite(.needs(.processes, gate: .migration)) struct MigrationTutorialTests {
  @Test func theCommandsPrintWhatThePageShows() async throws {
    try await ScratchDirectory().expectPageAgrees("migration", steps: 1)
  }
}

@Suite(.needs(.processes, gate: .applications)) struct ApplicationTutorialTests {
  @Test func theCommandsPrintWhatThePageShows() async throws {
    try await ScratchDirectory().expectPageAgrees("application", steps: 4)
  }
}

extension ScratchDirectory {
  fileprivate func expectPageAgrees(_ name: String, steps: Int) async throws {
    let command = Command(
      ProjectFiles.root + "/scripts/test/tutorials",
      ["--stoat", StoatProgram.path("stoat"), "--keep", path, name],
      environment: ProcessInfo.processInfo.environment)
    let result = try await LocalHost().run(command, timeout: .seconds(600))
    #expect(result.ending == .exited(0), "\(result.output)\(result.errors)")
    #expect(result.output.ranges(of: "\(name): ok: ").count == steps)
  }
}
