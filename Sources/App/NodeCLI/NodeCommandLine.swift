import CNode
import Copies
import Environment
import Glibc

/// The arguments after the program's name. Unlike `CommandLine`, this does not need /proc.
package func processArguments() -> [String] {
  (1..<max(1, stoat_argument_count())).compactMap { index in
    stoat_argument(index).map { String(cString: $0) }
  }
}

/// Runs a command of `stoat-node` and ends the process with its exit code.
package func runNodeCommandLine(_ arguments: [String]) async -> Never {
  do throws(UsageError) {
    exit(await perform(try Invocation(arguments)))
  } catch {
    report("\(error.message)\nTry 'stoat-node --help'.")
    exit(ExitCode.usage)
  }
}

private func perform(_ invocation: Invocation) async -> Int32 {
  switch invocation {
  case .help(let text):
    print(text)
    return ExitCode.success
  case .version:
    print("stoat-node \(stoatVersion)")
    return ExitCode.success
  case .relay(let options): return runRelay(options)
  case .agent(let options): return await runAgent(options)
  case .copy:
    // It removes its staging directory when the controller has gone.
    for number in [SIGPIPE, SIGHUP, SIGXFSZ] { signal(number, SIG_IGN) }
    let isIntact = CopyReceiver(input: STDIN_FILENO, output: STDOUT_FILENO).serve()
    return isIntact ? ExitCode.success : ExitCode.failure
  case .disk(let options): return runDisk(options)
  case .checkDisk(let directory): return checkDisk(directory)
  case .broker(let settings): return runBroker(settings)
  }
}

/// The exit codes of the program.
enum ExitCode {
  static let success: Int32 = 0
  static let usage: Int32 = 64
  static let failure: Int32 = 70
}

/// Writes a line for people to standard error.
func report(_ text: String) {
  let line = Array("\(text)\n".utf8)
  _ = line.withUnsafeBytes { write(STDERR_FILENO, $0.baseAddress, $0.count) }
}
