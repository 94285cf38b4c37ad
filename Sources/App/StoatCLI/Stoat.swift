import ArgumentParser
import Program
import CanonicalJSON
import Environment
import Glibc
package import Harness
import NodeCLI
import Requests

/// Runs the command that the process was started with; an error ends the process.
package func runCommandLine(adding extensions: Extensions) async {
  // Without stoat-node, this program is started in its place; see `Paths.nodeExecutable`.
  // Nothing may suspend before this: a node blocks signals only for its own thread.
  if ["relay", "disk", "broker"].contains(ProgramArguments.all.first) {
    await runNodeCommandLine(ProgramArguments.all)
  }
  if ProgramArguments.all == ["help", "broker"] { await runNodeCommandLine(["broker", "--help"]) }
  if let problem = extensions.problem {
    Terminal.complain(problem)
    exit(ExitStatus.failure)
  }
  extensions.install()
  await Stoat.main()
}

/// The controller's command line.
struct Stoat: AsyncParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "stoat",
    abstract: "Test RabbitMQ's replicated queues under faults, locally or over SSH.",
    discussion: """
      Example:
        stoat compare --system embedded --scenario split-brain    # needs no RabbitMQ
        stoat compare --scenario replication --hosts hosts.yaml
        stoat nightly nightly.yaml
      """,
    version: stoatVersion,
    groupedSubcommands: [
      CommandGroup(
        name: "Test replication",
        subcommands: [Compare.self, NightlyCommand.self, ScenarioListing.self]),
      CommandGroup(name: "Set up", subcommands: [Doctor.self, RabbitMQCommand.self, Heal.self]),
      CommandGroup(
        name: "Read and hand over results",
        subcommands: [
          ReportAgain.self, Serve.self, Bundle.self, Verify.self, Check.self, Export.self,
        ]),
      CommandGroup(
        name: "Find and reproduce bugs",
        subcommands: [
          Explore.self, Replay.self, Shrink.self, BugReportCommand.self, Plan.self, Test.self,
        ]),
      CommandGroup(name: "Migrate to quorum queues", subcommands: [Assess.self, Rehearse.self]),
      CommandGroup(
        name: "Work on Stoat and its embedded broker",
        subcommands: [Simulate.self, BrokerStart.self, Ctl.self, Bench.self]),
    ])

  static func main() async {
    let arguments = ProgramArguments.all
    InterruptWatch.ignoreWriteSignals()
    do {
      if let help = try HelpRequest(arguments) {
        Terminal.say(try help.text(width: Terminal.isInteractive ? min(Terminal.width, 100) : 80))
        throw ExitCode.success
      }
      var command = try command(from: arguments)
      if var asynchronous = command as? any AsyncParsableCommand {
        try await asynchronous.run()
      } else {
        try command.run()
      }
      if let failure = Terminal.unwritten { throw failure }
    } catch let code as ExitCode {
      // It says nothing if nobody got what it is about.
      if let failure = Terminal.unwritten {
        Terminal.complain(failure.message)
        Glibc.exit(failure.status)
      }
      Glibc.exit(code.rawValue)
    } catch  where exitCode(for: error) == .failure {
      // None of the argument parser's own.
      let failure = CommandFailure(error)
      Terminal.complain(failure.message)
      Glibc.exit(failure.status)
    } catch {
      complainOfArguments(error)
      exit(withError: error)
    }
  }

  private static func command(from arguments: [String]) throws -> any ParsableCommand {
    // Scripts start `check` once per file, and preparing all commands takes longer than checking a
    // small history. Help and errors still come from the whole tree.
    if arguments.first == "check", let check = try? Check.parse(Array(arguments.dropFirst())) {
      return check
    }
    if let hint = UsageHints.beforeParsing(arguments) {
      throw CommandFailure.usage(hint)
    }
    do {
      return try parseAsRoot(arguments)
    } catch {
      guard exitCode(for: error) != .success, let hint = UsageHints.afterRejection(of: arguments)
      else { throw error }
      throw CommandFailure.usage(hint)
    }
  }

  /// Ends the program for an error that the parser's own message does not suit: it may quote an
  /// argument with a password in it, or lack the forms that an option accepts.
  private static func complainOfArguments(_ error: any Error) {
    let text = fullMessage(for: error)
    guard exitCode(for: error) != .success else { return }
    let explained = RefusedValue.explained(text)
    if text.contains("://") {
      Terminal.complain(Passwords.hidden(in: explained ?? text))
    } else if let explained {
      Terminal.tell(Terminal.printable(explained) + "\n")
    } else {
      return
    }
    Glibc.exit(exitCode(for: error).rawValue)
  }

}
