import Environment
import Glibc
import Hosts
import TestNeeds
import TestSupport
import Testing

/// `stoat rabbitmq` without a network: downloads come from scripts that stand in for the tools.
@Suite(.needs(.processes, gate: .extended)) struct RabbitMQCommandTests: InstallationTesting {
  let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  @Test func concurrentInstallationsFromCondaForgeDownloadOnce() async throws {
    try writeMicromamba()
    #expect(try await listed("3.13.7") == ["3.13.7", "available", "conda-forge", "26", "yes"])
    async let other = install("3.13")
    let first = try await install("3.13.7")
    let second = try await other
    #expect(first.succeeded && second.succeeded, "\(first.errors)\(second.errors)")
    let calls = host.readText(scratch.file("calls"))?.textLines ?? []
    #expect(calls.count == 1)
    let ending = "--override-channels --channel conda-forge rabbitmq-server==3.13.7"
    #expect(calls.first?.hasSuffix(ending) == true)
    #expect(leftovers == ["rabbitmq-3.13.7"])
    #expect(host.readText(cache + "/rabbitmq-3.13.7/packages") == "rabbitmq-server 3.13.7-h1_0\n")
    #expect(try await listed("3.13.7") == ["3.13.7", "installed", "conda-forge", "26.2.5", "yes"])
    #expect(try await stoat(["doctor"]).output.contains("(--rabbitmq 3.13.7)"))
    #expect(try await stoat(["plan", "--rabbitmq", "3.13"]).succeeded)
  }

  @Test(arguments: [
    ("echo no such package >&2; exit 1", Int32(69), "no such package"),
    ("rm -r \"$4/lib/rabbitmq\"", Int32(69), "no RabbitMQ"),
    ("kill -INT $PPID; sleep 600", Int32(130), ""),
  ])
  func aFailedDownloadLeavesNothing(ending: String, status: Int32, text: String) async throws {
    try writeMicromamba(then: ending)
    let result = try await install("3.13.7")
    #expect(result.ending == .exited(status), "\(result.errors)")
    #expect(text.isEmpty || result.errors.contains(text), "\(result.errors)")
    #expect(leftovers == [])
    #expect(host.processes(marked: "install:\(cache)").isEmpty)
  }

  @Test func doctorFailsIfOnlyACachedVersionCanRun() async throws {
    try writeMicromamba()
    #expect(try await install("3.13.7").succeeded)
    // The machine's RabbitMQ uses the first erl in PATH; the cached version has its own.
    try writeErlang("old", version: "20.3")
    let path = ["PATH": scratch.file("old/bin") + ":/usr/bin:/bin"]
    let doctor = try await stoat(["doctor"], with: path)
    #expect(doctor.ending == .exited(69), "\(doctor.output)")
    #expect(doctor.output.contains("(--rabbitmq 3.13.7)"), "\(doctor.output)")
  }

  @Test func aKilledInstallationIsNotUsedAndIsRepeated() async throws {
    try writeMicromamba(then: "kill -KILL $PPID")
    #expect(try await install("3.13.7").ending == .signalled(SIGKILL))
    #expect(try await listed("3.13.7").contains("incomplete"))
    #expect(try await stoat(["compare", "--rabbitmq", "3.13.7"]).ending == .exited(69))
    try writeMicromamba()
    #expect(try await install("3.13.7").succeeded)
    #expect(leftovers == ["rabbitmq-3.13.7"])
  }

  @Test func aMovedInstallationIsRefused() async throws {
    let directory = "cache/stoat/rabbitmq-4.3.6"
    try writeRabbitMQ(directory + "/home", version: "4.3.6")
    try write(directory + "/packages", "rabbitmq-server 4.3.6-1\n")
    try write(directory + "/place", scratch.file(directory) + "\n")
    #expect(try await install("4.3.6").succeeded)
    try write(directory + "/place", scratch.file("earlier") + "\n")
    for result in [try await install("4.3.6"), try await stoat(["compare", "--rabbitmq", "4.3"])] {
      #expect(result.ending == .exited(69) && result.errors.contains("was moved from"))
    }
  }

  @Test func theEmbeddedDebianScriptRunsAndItsFailureIsReported() async throws {
    try write("bin/apt-get", "#!/bin/sh\necho mirror unreachable >&2\nexit 100\n")
    let result = try await install("4.0")
    #expect(result.ending == .exited(69))
    #expect(result.errors.contains("4.0.5") && result.errors.contains("mirror unreachable"))
    #expect(leftovers == [])
  }

  @Test(arguments: [true, false])
  func aVersionThatOnlyDebianHasNamesTheMissingTool(hasMicromamba: Bool) async throws {
    for name in ["bash", "apt-get", "dpkg-deb", "file"] { try write("bin/\(name)") }
    if hasMicromamba { try write("bin/micromamba", "#!/bin/sh\necho no such package\nexit 1\n") }
    let result = try await stoat(
      ["rabbitmq", "install", "4.3.6"], with: ["PATH": scratch.file("bin")])
    #expect(result.ending == .exited(69) && result.errors.contains("not in PATH: patchelf."))
    #expect(!result.errors.contains("micromamba"), "\(result.errors)")
    #expect(leftovers == [])
  }

  @Test func anArchiveGetsASuitableErlang() async throws {
    try await writeArchive("a.tar.gz", version: "3.13.2")
    try writeErlang("old", version: "25.3")
    let tooOld = try await install("a.tar.gz", "--erlang", "old")
    #expect(tooOld.ending == .exited(69) && tooOld.errors.contains("needs Erlang 26"))
    // The first erl in PATH hides the machine's.
    let path = ["PATH": scratch.file("old/bin") + ":/usr/bin:/bin"]
    let none = try await stoat(["rabbitmq", "install", "a.tar.gz"], with: path)
    #expect(none.ending == .exited(69) && none.errors.contains("--erlang"))
    #expect(try await install("3.13.3", "--archive", "a.tar.gz").ending == .exited(64))
    #expect(leftovers == [])

    try writeMicromamba()
    #expect(try await install("3.13.7").succeeded)
    let result = try await stoat(["rabbitmq", "install", "a.tar.gz"], with: path)
    #expect(result.succeeded, "\(result.errors)")
    #expect(try await listed("3.13.2") == ["3.13.2", "installed", "archive", "26.2.5", "yes"])
    #expect(try await install("3.13", "--archive", "a.tar.gz").output.contains("already"))
    try write("tree/server/patch")
    try await writeArchive("b.tar.gz", version: "3.13.2")
    #expect(try await install("b.tar.gz").ending == .exited(64))
    #expect(leftovers == ["rabbitmq-3.13.2", "rabbitmq-3.13.7"])
  }

  @Test func aSeriesSelectsTheAlphaInstalledLastUntilItIsReleased() async throws {
    try writeErlang("otp", version: "27.3")
    let (first, second) = ("4.4.0-alpha.fd044249", "4.4.0-alpha.1b7c90aa")
    for version in [first, second, "4.4.0"] {
      try await writeArchive(version + ".tar.gz", version: version)
    }
    let steps = [
      (first, first), (second, second), (first, first), ("4.4.0", "4.4.0"), (second, "4.4.0"),
    ]
    for (installed, selected) in steps {
      #expect(try await install(installed + ".tar.gz", "--erlang", "otp").succeeded)
      // Without start scripts, the error names the directory that was selected.
      let scripts = leftovers.map { "\(cache)/\($0)/home" + "/sbin/rabbitmq-server" }
      for script in scripts { chmod(script, 0o644) }
      let result = try await stoat(["compare", "--rabbitmq", "4.4"])
      #expect(result.errors.contains("rabbitmq-\(selected)/home"), "\(result.errors)")
      for script in scripts { chmod(script, 0o755) }
    }
  }

  @Test(arguments: [("4.2.0+beta.4.1017.g5b09e55", true), ("4.4.0-alpha.fd044249", false)])
  func aVersionFromAGitTagGetsAWarning(version: String, warns: Bool) async throws {
    try writeErlang("otp", version: "27.3")
    try await writeArchive("a.tar.gz", version: version)
    let commands = [
      ["rabbitmq", "install", "a.tar.gz", "--erlang", "otp"], ["doctor"],
      ["compare", "--rabbitmq", version, "--dry-run"],
    ]
    for command in commands {
      let result = try await stoat(command)
      #expect((result.output + result.errors).contains("PROJECT_VERSION") == warns, "\(command)")
    }
  }

  @Test func invalidArchivesAreRejected() async throws {
    try write("text.tar.gz", "not an archive")
    try await writeArchive("path.tar.gz", version: "3.13.7/../../x")
    for name in ["text.tar.gz", "path.tar.gz"] {
      #expect(try await install(name).ending == .exited(65), "\(name)")
    }
    #expect(leftovers == [])
  }

  @Test(
    arguments: [
      [], ["latest"], ["3.13.7; id"], ["3.13.*"], ["3.11"], ["../3.13.7"], ["missing.tar.xz"],
      ["3.13.7", "--from", "debian"], ["3.13.7", "--from", "archive"], ["3.13.7", "--erlang", "."],
      ["http://127.0.0.1:1/a.tar.xz"], ["http://127.0.0.1:1/a.tar.xz", "--sha256", "abc"],
      ["ftp://127.0.0.1:1/a.tar.xz", "--sha256", String(repeating: "a", count: 64)],
      ["3.13.7", "--sha256", String(repeating: "a", count: 64)],
    ] as [[String]])
  func usageErrorsChangeNothing(arguments: [String]) async throws {
    try writeMicromamba()
    let result = try await stoat(["rabbitmq", "install"] + arguments)
    #expect(result.ending == .exited(64), "\(result.errors)")
    #expect(!host.isDirectory(cache))
  }

  @Test(arguments: [("PATH", "micromamba-installation"), ("XDG_CACHE_HOME", "a space")])
  func anUnsuitableEnvironmentIsExplained(variable: String, text: String) async throws {
    try writeMicromamba()
    let result = try await stoat(
      ["rabbitmq", "install", "3.13.7"], with: [variable: scratch.file("a b")])
    #expect(result.ending == .exited(69) && result.errors.contains(text), "\(result.errors)")
  }

  @Test func anUpgradeToVersion4HasNoMirroredQueuesByDefault() async throws {
    try writeMicromamba()
    try writeRabbitMQ("next", version: "4.2.5")
    let result = try await stoat([
      "compare", "--rabbitmq-home", "prefix", "--upgrade-to", "next", "--scenario",
      "rolling-upgrade", "--require", "mirrored:integrity",
    ])
    #expect(result.ending == .exited(64), "\(result.errors)")
    #expect(result.errors.contains("applies to no queue"), "\(result.errors)")
  }

  /// The refusal names both versions, so both directories were found.
  @Test func condaPrefixesAndDirectoriesCanBeUpgraded() async throws {
    try writeMicromamba()
    try writeRabbitMQ("next", version: "4.3.0")
    let result = try await stoat([
      "compare", "--rabbitmq-home", "prefix", "--upgrade-to", "next", "--scenario",
      "rolling-upgrade",
    ])
    #expect(result.ending == .exited(64), "\(result.errors)")
    #expect(result.errors.contains("3.13.7 -> 4.2 -> 4.3.0"), "\(result.errors)")
    let doctor = try await stoat(["doctor", "--rabbitmq-home", "prefix"])
    #expect(doctor.output.contains("3.13.7 on Erlang 26.2.5"), "\(doctor.output)")
  }
}
