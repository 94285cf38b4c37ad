import Environment
import Harness
import Judging
import Locks
import Planning
import Program

/// The commands that the user has allowed on this process's command line. Every run checks them, so
/// that no file can start a program by itself.
package enum ApplicationConsent {
  private static let granted = Lock((all: false, commands: [String]()))

  package static func grant(_ commands: [String] = [], all: Bool) {
    granted.withLock { $0 = (all, commands) }
  }

  fileprivate static func covers(_ command: String) -> Bool {
    granted.withLock { $0.all || $0.commands.contains(command) }
  }
}

extension SystemSpec {
  /// Throws if the plan has programs that must not or cannot run here.
  func checkApplication(of plan: TestPlan) throws {
    guard let application = plan.application else { return }
    guard broker == .rabbitmq || broker == .embedded else {
      throw CommandFailure.usage(
        "--app needs real nodes that Stoat starts, because it drains the application's queues: "
          + "use --system rabbitmq or embedded"
      )
    }
    guard plan.groups.isEmpty, plan.schedule.first(.setMirroring) == nil else {
      throw CommandFailure.usage("--app cannot run a scenario with groups or set-mirroring")
    }
    let refused = application.commands.filter { !ApplicationConsent.covers($0) }
    guard refused.isEmpty else {
      throw CommandFailure.usage(
        "\(plan.name) would start these commands; if you trust them, pass --allow-apps:"
          + refused.map { "\n  " + Readable.printable($0) }.joined())
    }
  }
}
