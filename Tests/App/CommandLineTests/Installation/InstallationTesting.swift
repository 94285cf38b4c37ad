import Environment
import Hosts
import TestSupport
import Testing

/// Runs `stoat rabbitmq` with a cache and a `bin` directory of its own.
protocol InstallationTesting {
  var scratch: ScratchDirectory { get }
}

extension InstallationTesting {
  var host: LocalHost { LocalHost() }

  var cache: String { scratch.file("cache/stoat") }

  var environment: [String: String] {
    ["XDG_CACHE_HOME": scratch.file("cache"), "PATH": scratch.file("bin") + ":/usr/bin:/bin"]
  }

  var leftovers: [String] { host.directoryEntries(cache).filter { $0 != "install.lock" } }

  func stoat(
    _ arguments: [String], with variables: [String: String] = [:]
  ) async throws -> CommandResult {
    try await StoatProgram.run(
      arguments, in: scratch.path, environment: environment.merging(variables) { _, new in new })
  }

  func install(_ arguments: String...) async throws -> CommandResult {
    try await stoat(["rabbitmq", "install"] + arguments)
  }

  /// The words of a version's line in the list.
  func listed(_ version: String) async throws -> [String] {
    let lines = try await stoat(["rabbitmq", "list"]).output.textLines
    return lines.map { $0.fields(separatedBy: " ") }.last { $0.first == version } ?? []
  }

  /// Writes an executable file.
  func write(_ name: String, _ text: String = "") throws {
    let path = scratch.file(name)
    try host.makeDirectory(path.cut(atLast: "/")?.before ?? scratch.path)
    try host.write(text, to: path, mode: 0o755)
  }

  func writeErlang(_ root: String, version: String) throws {
    for name in ["erl", "epmd", "erl_call"] { try write("\(root)/bin/\(name)") }
    try write("\(root)/releases/1/OTP_VERSION", version + "\n")
  }

  func writeRabbitMQ(_ tree: String, version: String) throws {
    try write("\(tree)/sbin/rabbitmq-server")
    try write("\(tree)/plugins/rabbit-1/ebin/rabbit.app", "{vsn, \"\(version)\"}")
  }

  func writeArchive(_ name: String, version: String) async throws {
    try writeRabbitMQ("tree/server", version: version)
    let tar = Command(
      "/bin/tar", ["-czf", scratch.file(name), "-C", scratch.file("tree"), "server"],
      environment: environment)
    let result = try await host.run(tar, timeout: .seconds(60))
    try #require(result.succeeded, "\(result.errors)")
  }

  /// A conda prefix with 3.13.7, and a micromamba that copies it and then runs `ending`.
  func writeMicromamba(then ending: String = "") throws {
    try writeRabbitMQ("prefix/lib/rabbitmq", version: "3.13.7")
    try writeErlang("prefix/lib/erlang", version: "26.2.5")
    try write("prefix/bin/rabbitmq-server")
    try write("prefix/conda-meta/rabbitmq-server-3.13.7-h1_0.json")
    try write("bin/micromamba", "#!/bin/sh\necho \"$@\" >>calls\ncp -r prefix \"$4\"\n\(ending)\n")
  }
}
