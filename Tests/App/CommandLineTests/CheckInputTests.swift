import CanonicalJSON
import Hosts
import TestNeeds
import TestSupport
import Testing

/// The ways in which `check` and `export` take a history: pipes, bundles and edited labels.
@Suite(.needs(.processes)) struct CheckInputTests {
  private static let lost = """
    {:process 0, :type :invoke, :f :enqueue, :value 4}
    {:process 0, :type :ok, :f :enqueue, :value 4}
    {:process 1, :type :invoke, :f :dequeue, :value nil}
    {:process 1, :type :ok, :f :dequeue, :value nil}

    """
  private let scratch: ScratchDirectory

  init() throws {
    scratch = try ScratchDirectory()
    _ = try scratch.write("lost.edn", Self.lost)
    _ = try scratch.write("kept.edn", Self.lost.replacing("nil}", with: "[4]}"))
  }

  /// Runs a shell command in the scratch directory, with `$STOAT` set to the program.
  private func shell(_ command: String) async throws -> CommandResult {
    let environment = [
      "PATH": "/usr/bin:/bin", "HOME": scratch.path, "STOAT": StoatProgram.path("stoat"),
      "BUNDLE": ProjectFiles.root + "/Tests/Fixtures/4bac84a/signed.tar.gz",
    ]
    return try await LocalHost().run(
      Command(
        "/bin/sh", ["-c", command], environment: environment, workingDirectory: scratch.path),
      timeout: .seconds(60))
  }

  @Test(
    arguments: [
      ("cat lost.edn | $STOAT check -", 1, "value 4"),
      ("gzip -c kept.edn | $STOAT check /dev/stdin", 0, "Verdict: valid"),
      ("$STOAT check --checker At-Least-Once - < lost.edn", 1, "-: at-least-once: invalid"),
      ("cat lost.edn | $STOAT check --checker General --model FIFO -", 1, "fifo: invalid"),
      ("cat lost.edn | $STOAT export - /dev/stdout --format EDN | $STOAT check -", 1, "value 0"),
      ("cat lost.edn | $STOAT check --explain - >out; ls stdin.explained", 0, "at-least-once"),
      ("$STOAT check lost.edn", 1, "Imported queues lost"),
      ("$STOAT check --verbose lost.edn | grep -ci classic", 1, "0"),
      ("true | $STOAT check -", 65, "stdin: the file is empty"),
      ("$STOAT check - - < lost.edn", 64, "only once"),
      ("cat $BUNDLE | $STOAT check -", 65, "tar archive"),
      ("$STOAT check --update $BUNDLE", 64, "unpack it"),
      ("$STOAT export $BUNDLE copy.jsonl && head -n 1 copy.jsonl", 0, "\"stoat\":\"history\""),
    ] as [(String, Int32, String)])
  func commandsAnswer(command: String, status: Int32, text: String) async throws {
    let result = try await shell(command)
    let all = result.output + result.errors
    #expect(result.ending == .exited(status), "\(all)")
    #expect(all.contains(text), "\(all)")
  }

  @Test(arguments: ["False", "True"])
  func theOrderOfKeysChangesNothing(reversed: String) async throws {
    let sort = """
      import json, sys
      order = lambda pairs: dict(sorted(pairs, key=lambda pair: pair[0], reverse=\(reversed)))
      for line in sys.stdin: print(json.dumps(json.loads(line, object_pairs_hook=order)))
      """
    let stored = try await shell("$STOAT export $BUNDLE a.jsonl >log && $STOAT check - <a.jsonl")
    let sorted = try await shell("python3 -c '\(sort)' <a.jsonl | $STOAT check -")
    #expect(stored.succeeded && sorted.succeeded, "\(stored.errors)\(sorted.errors)")
    #expect(sorted.output == stored.output)
  }

  @Test func linesAboutABundleNameIt() async throws {
    let result = try await shell("cp $BUNDLE r.tar.gz; $STOAT check --json r.tar.gz")
    let lines = try result.output.split(separator: "\n").map { try JSONValue(parsing: String($0)) }
    #expect(!lines.isEmpty, "\(result.errors)")
    #expect(lines.allSatisfy { $0["file"] == JSONValue.string("r.tar.gz") }, "\(result.output)")
  }

  @Test func explanationsOfABundleAreWrittenBesideIt() async throws {
    let run = ProjectFiles.root + "/Tests/Fixtures/4bac84a/rabbitmq-loss"
    let result = try await shell(
      "cp -R '\(run)' run && $STOAT bundle run r.tar.gz && "
        + "$STOAT check --checker at-least-once --explain r.tar.gz")
    #expect(result.ending == .exited(1), "\(result.errors)")
    #expect(result.output.contains("drawing: r.tar.gz.explained/"), "\(result.output)")
    #expect(LocalHost().resolvedPath(scratch.file("r.tar.gz.explained")) != nil)
  }

  @Test(arguments: [(" JEPSEN", 0), ("other", 2)] as [(String, Int32)])
  func theSystemLabelSelectsTheRules(label: String, status: Int32) async throws {
    let result = try await shell(
      "$STOAT export kept.edn /dev/stdout | sed '1s/\"jepsen/\"\(label)/' | $STOAT check -")
    #expect(result.ending == .exited(status), "\(result.output)\(result.errors)")
    #expect(result.errors.contains("unknown system") == (status == 2), "\(result.errors)")
  }
}
