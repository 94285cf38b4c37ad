import Glibc
import Hosts
import TestNeeds
import TestSupport
import Testing

/// Addresses as people write them, and addresses that are not one cluster.
@Suite(.needs(.processes, gate: .attached)) struct AttachInputTests {
  private static let uri = "amqp://app:SECRET@127.0.0.1:1"
  /// Refused for attached brokers after the addresses are read, and before any connection.
  private static let refused = ["--kinds", "mirrored"]

  private static let files: [(String, String)] = [
    ("\u{FEFF}\(uri)\r\n", "classic,quorum"),
    ("# staging, old\n\n  \(uri) # first\n", "classic,quorum"),
    ("\"\(uri)\",\n'\(uri)2',\n", "classic,quorum"),
    ("AMQP://app:SECRET@127.0.0.1:1", "classic,quorum"),
    ("\(uri)/%2F?heartbeat=30&password=SECRET", "query parameter heartbeat"),
    ("\(uri)/", "/%2F"), ("# \(uri)\n", "is empty"), ("\(uri)\napp:SECRET\n", "address 2"),
  ]

  @Test(arguments: files)
  func attachFilesAreRead(text: String, expected: String) async throws {
    let scratch = try ScratchDirectory()
    let file = try scratch.write("brokers", text)
    let run = try await StoatProgram.run(
      ["compare", "--attach-file", file] + Self.refused, in: scratch.path)
    #expect(run.ending == .exited(64), "\(run.errors)")
    #expect(run.errors.contains(expected), "\(run.errors)")
    #expect(!(run.output + run.errors).contains("SECRET"))
  }

  @Test func addressesComeFromStandardInput() async throws {
    let scratch = try ScratchDirectory()
    let command = Command(
      StoatProgram.path("stoat"),
      ["compare", "--attach-file", "-", "--client", "RabbitMQ-C"] + Self.refused,
      workingDirectory: scratch.path, input: Self.uri + "\n")
    let run = try await LocalHost().run(command, timeout: .seconds(60))
    #expect(run.ending == .exited(64), "\(run.errors)")
    #expect(run.errors.contains("classic,quorum"), "\(run.errors)")
  }

  @Test func aURIInPlaceOfAFileIsNotPrinted() async throws {
    let run = try await StoatProgram.run(["compare", "--attach-file", Self.uri])
    #expect(run.ending == .exited(64), "\(run.errors)")
    #expect(!run.errors.contains("SECRET"))
  }

  /// Both brokers have the same node name, user and greeting.
  @Test func twoUnrelatedBrokersAreRefused() async throws {
    let scratch = try ScratchDirectory()
    var brokers: [ProcessIdentity] = []
    defer { for broker in brokers { LocalHost().signal(broker, SIGKILL) } }
    var uris: [String] = []
    for name in ["a", "b"] {
      let log = scratch.file("\(name).log")
      let broker = try StoatProgram.start(
        ["broker", "--listen", "127.0.0.1:0", "--data", scratch.file(name)], in: scratch.path,
        output: log)
      brokers.append(broker)
      let isReady = await eventually { LocalHost().readText(log)?.contains("is ready") == true }
      try #require(isReady)
      let words = (LocalHost().readText(log) ?? "").split { $0.isWhitespace || $0 == "," }
      let announced = words.first { $0.hasPrefix("127.0.0.1:") }
      let address = try #require(announced)
      uris.append("amqp://\(address)")
    }
    let run = try await StoatProgram.run(
      ["compare", "--attach", uris.joined(separator: ", "), "--no-control"], in: scratch.path)
    #expect(run.ending == .exited(69), "\(run.output)\(run.errors)")
    #expect(run.errors.contains("not in the same cluster"), "\(run.errors)")
  }
}
