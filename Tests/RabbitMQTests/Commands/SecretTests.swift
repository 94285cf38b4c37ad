import Hosts
import TestNeeds
import TestSupport
import Testing

/// Passwords in malformed addresses. `NodeConfigurationTests` watches the secrets of a whole run.
@Suite(.needs(.rabbitMQ)) struct SecretTests {
  private let host = LocalHost()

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
}
