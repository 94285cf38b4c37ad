import Applications
import Environment
import Harness

@testable import RecordingProxy

extension Conversation {
  func recoveryFindings() -> [String] {
    run.judgeRecovery(deadline: .seconds(35))
    return run.findings.filter { $0.verdict != .valid }.map(\.kind.rawValue)
  }

  /// Waits for a second, publishes and confirms. Returns the content.
  @discardableResult
  func publishOrder() throws -> [UInt8] {
    wait(1)
    let content = try publish("order at \(run.now.inSeconds)")
    try confirmAll()
    return content
  }

  func reset() throws {
    inject("reset-clients")
    loseConnection()
    try connect()
  }
}
