import ArgumentParser
import Hosts
import TestSupport

// No test is declared in this file, because StoatCLI has a type named `Test`.
@testable import StoatCLI

/// Why a `stoat` or `stoat-node` command line is rejected; nil if it parses. Nothing is run.
func usageError(in words: [String]) async throws -> String? {
  let arguments = Array(words.dropFirst())
  if words.first == "stoat-node" || arguments.first == "broker" {
    // stoat-node checks option names up to --help. An option without a value consumes the first.
    let result = try await runStoatNode(arguments + ["--help", "--help"])
    return result.succeeded ? nil : result.errors
  }
  return parserError(in: arguments)
}

func runStoatNode(_ arguments: [String]) async throws -> CommandResult {
  try await LocalHost().run(
    Command(StoatProgram.path("stoat-node"), arguments), timeout: .seconds(60))
}

private func parserError(in arguments: [String]) -> String? {
  do {
    if try HelpRequest(arguments) == nil { _ = try Stoat.parseAsRoot(arguments) }
    return nil
  } catch {
    // --version and --generate-completion-script are thrown as well.
    return Stoat.exitCode(for: error) == .success ? nil : Stoat.message(for: error)
  }
}
