import CScripts
import Environment
import Evidence
import Features
import Hosts
import Procedures
import Store
import SystemControl
import Systems

/// What the versions of a migration make of the user's whole rabbitmq.conf, including the settings
/// that no test node gets.
struct SettingsCheck: Sendable {
  /// A sentence for each setting with which a later version would not boot.
  private(set) var rejections: [String] = []
  /// The keys that the current version's own schemas reject too, such as those of other plugins.
  private var unchecked: [String] = []

  /// `source` is nil for a dry run, which checks nothing.
  init(
    _ settings: [(key: String, value: String?)], from source: RabbitMQInstallation?,
    to later: [RabbitMQInstallation]
  ) async throws {
    let others = later.filter { $0.version != source?.version }.sorted { $0.release < $1.release }
    guard let source, !settings.isEmpty, !others.isEmpty else { return }
    unchecked = try await Self.problems(of: settings, on: source).map(\.key).uniqued()
    var known = Set(unchecked)
    for installation in others {
      for (key, isUnknown) in try await Self.problems(of: settings, on: installation)
      where known.insert(key).inserted {
        rejections.append(
          "RabbitMQ \(installation.version) does not boot with "
            + (isUnknown ? "the key \(key)" : "your value of \(key)"))
      }
    }
  }

  var notes: [String] {
    unchecked.isEmpty ? [] : ["It could not validate these settings: \(unchecked.abridged)."]
  }

  /// The settings go through standard input, so that no file or command line has a secret.
  private static func problems(
    of settings: [(key: String, value: String?)], on installation: RabbitMQInstallation
  ) async throws -> [(key: String, isUnknown: Bool)] {
    let (host, work) = (LocalHost(), try ScratchSpace.make())
    defer { ScratchSpace.remove(work) }
    let module = String(cString: stoat_settings_check())
    try SmallFile.replace(work + "/stoat_settings.erl", with: Array(module.utf8))
    let script = host.resolvedPath(installation.serverScript) ?? installation.serverScript
    let plugins = (script.cut(atLast: "/")?.before ?? "") + "/../plugins"
    let terms = settings.map { "{\($0.key.erlangBinary),\($0.value?.erlangBinary ?? "none")}" }
    let start = """
      {ok, M, Code} = compile:file(stoat_settings, [binary]), code:load_binary(M, "", Code), \
      M:main(init:get_plain_arguments())
      """
    let environment = [
      "PATH": "/usr/bin:/bin", "HOME": work, "ERL_LIBS": plugins, "ERL_CRASH_DUMP_SECONDS": "0",
      "ERL_ROOTDIR": installation.erlangRoot,
    ]
    let command = Command(
      installation.erlangRoot + "/bin/erl", ["-noshell", "-eval", start, "-extra", plugins],
      environment: environment, workingDirectory: work,
      input: "[\(terms.joined(separator: ","))].\n")
    let result = try await host.run(command, timeout: .seconds(120))
    let lines = result.output.textLines.filter { !$0.isEmpty }
    // Erlang's own error could quote a value.
    guard lines.last == "done" else {
      throw SystemFailure(
        .failed,
        "RabbitMQ \(installation.version) could not validate rabbitmq.conf: \(result.ending)")
    }
    return lines.compactMap { $0.cut(atFirst: " ") }.map { ($0.after, $0.before == "unknown") }
  }
}
