import Environment
import Hosts
import Store
import Testing

/// Looks for the password and cookie of a one-node run wherever other users could read them. The
/// node's ports are open to every local user, so anyone with a secret could use it.
struct SecretWatch {
  private let host = LocalHost()
  private let runs: String
  /// A process that is older than the run cannot have been started with its secrets.
  private let older = Set(LocalHost().directoryEntries("/proc"))

  init(runsDirectory: String) { runs = runsDirectory }

  /// Watches all new processes during `run`, and then searches its output and files.
  func expectNoLeak(during run: () async throws -> CommandResult) async throws -> CommandResult {
    try await withThrowingTaskGroup(of: [String].self) { group in
      group.addTask { await watchProcesses() }
      let result = try await run()
      group.cancelAll()
      let secrets = try await group.next() ?? []
      let output = result.output + result.errors
      #expect(secrets.count == 2, "\(output)")
      for secret in secrets { #expect(!output.contains(secret)) }
      var readable: [String] = []
      look(through: try #require(directory(in: runs)).path, for: secrets, &readable)
      #expect(readable.isEmpty)
      return result
    }
  }

  /// Reads arguments and environments until the task is cancelled, and returns the secrets.
  private func watchProcesses() async -> [String] {
    var secrets: [String] = []
    var texts: Set<String> = []
    var ownTexts: Set<String> = []
    while !Task.isCancelled {
      if secrets.count < 2, let directory = directory(in: runs) {
        secrets = self.secrets(of: directory)
      }
      for name in host.directoryEntries("/proc") where !older.contains(name) {
        // Other runs on this machine have the same programs; ours write into the run directory.
        let isOurs = host.resolvedPath("/proc/\(name)/fd/1")?.hasPrefix(runs) == true
        for file in ["cmdline", "environ"] {
          let text = host.readText("/proc/\(name)/\(file)", limit: 1 << 20) ?? ""
          texts.insert(text)
          if isOurs { ownTexts.insert(text) }
        }
      }
      await host.pause(.milliseconds(5))
    }
    let leaks = texts.count { secrets.contains(where: $0.contains) }
    #expect(leaks == 0, "a process shows a secret in its arguments or environment")
    // erl_call lives for some milliseconds, so a busy machine may miss it.
    for program in ["epmd", "beam.smp"] {
      let isSeen = ownTexts.contains { $0.contains(program) }
      #expect(isSeen, "\(program)")
    }
    return secrets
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
