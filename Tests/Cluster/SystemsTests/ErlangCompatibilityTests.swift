import Environment
import TestNeeds
import Testing

@testable import Systems

@Suite(.needs(.processes)) struct ErlangCompatibilityTests {
  @Test(arguments: [
    ("3.8.9", "23.2.6", "supported"), ("3.10.8", "25.2.3", "supported"),
    ("3.13.7", "26.2.5.9", "supported"), ("4.0.5", "27.3.4.1", "supported"),
    ("4.1.0-beta.1", "27.0", "supported"), ("3.13.7", "unknown", "supported"),
    ("3.7.28", "20.0", "supported"), ("5.0.0", "31.0", "supported"),
    ("3.10.8", "26.0", "unsupported"), ("3.10.8", "23.3", "unsupported"),
    ("4.0.5", "26.1", "unsupported"), ("4.3.6", "29.1", "unsupported"),
    ("3.13.7", "25.2.3", "too old"), ("3.11.0", "24.3.4", "too old"),
    ("4.2.5", "25.3", "too old"), ("5.0.0", "26.2", "too old"),
  ])
  func versionsAreJudgedByTheMatrix(rabbitMQ: String, erlang: String, expected: String) {
    let found =
      switch ErlangCompatibility(rabbitMQ: rabbitMQ, erlang: erlang) {
      case .supported: "supported"
      case .unsupported: "unsupported"
      case .tooOld: "too old"
      }
    #expect(found == expected)
  }

  @Test func onlyAnErlangThatIsTooOldIsRefused() throws {
    var installation = RabbitMQInstallation(
      serverScript: "", version: "3.13.7", erlangRoot: "/otp", erlangVersion: "25.2.3", erlCall: "",
      epmd: "")
    let failure = #expect(throws: SystemFailure.self) { try installation.checkErlang(on: "h2") }
    #expect(failure?.kind == .unavailable)
    for part in ["3.13 needs Erlang 26", "25.2.3", "h2"] {
      #expect(failure?.description.contains(part) == true, "\(part)")
    }
    installation.erlangVersion = "27.0"
    try installation.checkErlang()
  }
}
