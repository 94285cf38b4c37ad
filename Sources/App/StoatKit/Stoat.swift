@_exported public import Checkers
@_exported public import Environment
@_exported public import Harness
@_exported public import Operations
import StoatCLI
@_exported public import Workloads

/// The entry point of a program that extends Stoat. docs/guides/extending.md describes the API.
public enum Stoat {
  /// Runs the `stoat` command line, with these workloads and checkers after the built-in ones.
  ///
  /// Call it first in `main.swift`: the program also starts itself to run proxies and nodes of the
  /// embedded broker. It returns if the command succeeded, and otherwise ends the process with the
  /// command's exit code. An invalid or duplicate name ends it with exit code 70.
  public static func run(
    workloads: [any Workload.Type] = [], checkers: [any Checker.Type] = []
  ) async {
    await runCommandLine(adding: Extensions(workloads: workloads, checkers: checkers))
  }
}
