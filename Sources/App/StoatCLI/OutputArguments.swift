import ArgumentParser

/// The options about what comes out.
struct OutputArguments: ParsableArguments {
  @Option(help: "Where to store runs. The link 'latest' there points to the last finished run.")
  var runsDirectory = "runs"

  @Option(
    help: """
      The expected outcome, e.g. 'mirrored:lost>0 quorum:longest-unavailability<7.5s': exit code 0 \
      if it is met, 1 if not. By default the scenario's own expectation is used where it applies, \
      and violations beyond it fail the run. 'scenario' uses that expectation alone; \
      'verdict' ignores it.
      """)
  var expect: String?

  @Flag(name: .shortAndLong, help: "Do not show progress.")
  var quiet = false

  @Flag(help: "Print the full report instead of the summary.")
  var verbose = false
}
