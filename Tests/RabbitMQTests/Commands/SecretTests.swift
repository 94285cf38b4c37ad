import Environment
import Hosts
import Store
import TestSupport
import Testing

/// What others on the machine can see of a run: arguments, and files that they may read. Ports of
/// nodes are open to everybody on the machine, so that whoever had a secret could use it.
@Suite struct SecretTests {
  private let host = LocalHost()

  @Test func noSecretOfARunIsAnArgumentOrInAFileThatOthersRead() async throws {
    let scratch = try ScratchDirectory()
    let runs = scratch.file("runs")
    let process = try StoatProgram.start(
      [
        "compare", "--kinds", "plain", "--nodes", "1", "--schedule", "none", "--no-control",
        "--load", "8s", "--runs-directory", runs,
      ], in: scratch.path, output: scratch.file("output"))
    var secrets: [String] = []
    var seen: Set<String> = []
    while host.isAlive(process) {
      if secrets.count < 2, let directory = directory(in: runs) {
        secrets = self.secrets(of: directory)
      }
      for name in host.directoryEntries("/proc") where Int32(name) != nil {
        // Other runs on this machine have the same programs; ours write into the run directory.
        let isOurs = host.resolvedPath("/proc/\(name)/fd/1")?.contains(runs) == true
        for file in ["cmdline", "environ"] {
          let text = host.readText("/proc/\(name)/\(file)", limit: 1 << 20) ?? ""
          if isOurs, text.contains("epmd") { seen.insert("epmd") }
          if isOurs, text.contains("beam.smp") { seen.insert("beam") }
          if text.contains("erl_call") { seen.insert("erl_call") }
          for secret in secrets where text.contains(secret) {
            Issue.record("process \(name) shows a secret in its \(file)")
          }
        }
      }
      await host.pause(.milliseconds(5))
    }
    let output = host.readText(scratch.file("output")) ?? ""
    let found = directory(in: runs)
    let directory = try #require(found, "\(output)")
    #expect(secrets.count == 2, "\(output)")
    // erl_call lives for some milliseconds: a busy machine may look too late for it.
    #expect(seen.isSuperset(of: ["epmd", "beam"]), "\(output)")
    for secret in secrets { #expect(!output.contains(secret)) }
    var readable: [String] = []
    look(through: directory.path, for: secrets, &readable)
    #expect(readable.isEmpty)
    #expect(output.contains("valid"), "\(output)")
  }

  @Test(arguments: ["", ",", ",,", " "]) func anEmptyAddressIsBadUsage(text: String) async throws {
    let scratch = try ScratchDirectory()
    let runs = ["--runs-directory", scratch.file("runs")]
    let file = try scratch.write("address", text)
    for (arguments, environment) in [
      (["--attach", text], [:]), (["--attach-file", file], [:]), ([], ["STOAT_ATTACH": text]),
    ] {
      let run = try await StoatProgram.run(
        ["compare"] + arguments + runs, environment: environment)
      #expect(run.ending == .exited(64), "\(arguments) \(environment): \(run.errors)")
    }
    #expect(!host.isDirectory(scratch.file("runs")))
  }

  @Test(
    arguments: [
      ["compare", "--attach", "amqp://user:SECRET"], ["compare", "amqp://user:SECRET@host"],
      ["compare", "--atach", "amqp://user:SECRET@host"], ["amqp://user:SECRET@host"],
      ["compare", "--attach", "amqp://a:b@c", "--attach-file", "amqp://user:SECRET@host"],
    ])
  func aMalformedAddressIsNotPrinted(arguments: [String]) async throws {
    let run = try await StoatProgram.run(arguments)
    #expect(run.ending == .exited(64), "\(run.ending)")
    #expect(!(run.output + run.errors).contains("SECRET"), "\(run.output)\(run.errors)")
  }

  private func directory(in runs: String) -> RunDirectory? {
    host.directoryEntries(runs).first.map { RunDirectory(existing: "\(runs)/\($0)") }
  }

  /// Cookie and password as the node reads them.
  private func secrets(of directory: RunDirectory) -> [String] {
    let config = "\(directory.path)/nodes/n1/config"
    let lines = (host.readText("\(config)/rabbitmq.conf") ?? "").split(separator: "\n")
    let login = lines.filter { $0.hasPrefix("default_pass") }
    return
      ([host.readText("\(config)/.erlang.cookie")].compactMap { $0 }
      + login.compactMap { $0.split(separator: " ").last.map(String.init) })
      .filter { $0.count > 8 }
  }

  /// The files with a secret that others may read, and all but the two that have to have one.
  private func look(through path: String, for secrets: [String], _ found: inout [String]) {
    for name in host.directoryEntries(path) {
      let file = "\(path)/\(name)"
      if host.isDirectory(file) {
        look(through: file, for: secrets, &found)
      } else {
        let bytes = host.read(file, from: 0, limit: 1 << 26) ?? []
        let text = String(decoding: bytes, as: UTF8.self)
        guard secrets.contains(where: text.contains) else { continue }
        let isWanted = name == "rabbitmq.conf" || name == ".erlang.cookie"
        if !isWanted || host.mode(of: file) & 0o077 != 0 { found.append(file) }
      }
    }
  }
}
