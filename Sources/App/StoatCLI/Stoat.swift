import ArgumentParser
import Program
import CanonicalJSON
import Environment
import Glibc
package import Harness
import NodeCLI

/// Runs the command that the process was started with; an error ends the process.
package func runCommandLine(adding extensions: Extensions) async {
  // Without stoat-node, this program is started in its place; see `Paths.nodeExecutable`.
  // Nothing may suspend before this: a node blocks signals only for its own thread.
  if ["relay", "disk", "broker"].contains(ProgramArguments.all.first) {
    await runNodeCommandLine(ProgramArguments.all)
  }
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
    abstract: "Test RabbitMQ queues for message loss, duplicates and ordering under faults.",
    discussion: """
      Start with stoat compare, which runs classic, mirrored and quorum queues under the same \
      faults and checks what the clients observed. The documentation is installed in \
      share/doc/stoat/docs, under /usr for the Debian package.

      Exit codes: 0 valid or as expected, 1 invalid, 2 unknown, 64 usage error, 65 corrupt data, \
      69 a dependency is missing or access was denied, 70 internal or write error, 75 a nightly \
      store or a corpus is in use, 130 interrupted by SIGINT, SIGTERM or SIGHUP.

      Example:
        stoat compare --scenario split-brain --seed 1
      """,
    version: stoatVersion,
    subcommands: [
      Compare.self, Assess.self, NightlyCommand.self, Explore.self, Test.self, Replay.self,
      Shrink.self, Simulate.self, Plan.self, ScenarioListing.self, Check.self, ReportAgain.self,
      Serve.self, Verify.self, Bundle.self, Export.self, Heal.self, Doctor.self,
      RabbitMQCommand.self, Bench.self, BrokerStart.self, Ctl.self,
    ])

  static func main() async {
    let arguments = ProgramArguments.all
    InterruptWatch.ignoreWriteSignals()
    do {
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
    if let hint = unknownCommand(arguments) { throw CommandFailure(ExitStatus.usage, hint) }
    return try parseAsRoot(arguments)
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

  /// A message about a first word that is no command, with the nearest one.
  private static func unknownCommand(_ arguments: [String]) -> String? {
    guard let first = arguments.first, !first.hasPrefix("-"), first != "help" else { return nil }
    let names = configuration.subcommands.map { $0._commandName }
    if names.contains(first) { return nil }
    if first.contains("://") {
      return "a URI is not a command; the commands are \(names.joined(separator: ", "))"
    }
    return "unknown command \"\(first)\"\(NearestName.suggestion(for: first, among: names)); "
      + "the commands are \(names.joined(separator: ", "))"
  }
}
