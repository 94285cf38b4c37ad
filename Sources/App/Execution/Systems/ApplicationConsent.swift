import Environment
package import Harness
import Judging
import Locks
import Program

/// The commands that the user has allowed on this process's command line. Every run checks them, so
/// that no file can start a program by itself.
package enum ApplicationConsent {
  private static let granted = Lock((all: false, commands: [String]()))

  package static func grant(_ commands: [String] = [], all: Bool) {
    granted.withLock { $0 = (all, commands) }
  }

  /// Throws if the plan has a program that the user has not allowed.
  package static func check(_ plan: TestPlan) throws {
    let commands = plan.application.map { $0.commands + $0.options.commands } ?? []
    let refused = commands.filter { command in
      !granted.withLock { $0.all || $0.commands.contains(command) }
    }
    guard refused.isEmpty else {
      throw CommandFailure.usage(
        "\(plan.name) would start these commands; if you trust them, pass --allow-apps:"
          + refused.map { "\n  " + Readable.printable($0) }.joined())
    }
  }
}
