import ArgumentParser

/// An option in the brief help of a command. The parser supplies its default.
struct BriefOption {
  /// Such as `--seed N`.
  let label: String
  let summary: String

  private init(_ label: String, _ summary: String) {
    self.label = label
    self.summary = summary
  }

  var name: String { String(label.dropFirst(2).prefix { $0 != " " }) }

  /// Empty for a command whose complete help fits on one screen.
  static func all(of command: any ParsableCommand.Type) -> [BriefOption] {
    switch command {
    case is Assess.Type: assess
    case is Rehearse.Type: rehearse
    case is Compare.Type:
      [scenario, queueTypes, system, rabbitmq, hosts, conf, nodes, workload, load, seed] + compare
    case is NightlyCommand.Type: nightly
    case is Explore.Type: [system, rabbitmq, queueTypes, conf, budget, jobs, seed] + explore
    case is Test.Type: [system, rabbitmq, hosts, expect, runsDirectory]
    case is Replay.Type: [rabbitmq, hosts, noControl, expect, runsDirectory]
    case is Shrink.Type: shrink
    case is Simulate.Type: [scenario, queueTypes, nodes, jobs] + simulate
    case is Plan.Type: [scenario, queueTypes, rabbitmq, conf, nodes, workload, set, load, seed]
    case is Check.Type: check
    case is Heal.Type: [runsDirectory, hosts, Self("--force", "Clean up active runs too")]
    case is Doctor.Type: [hosts, Self("--init-hosts", "Print a hosts file to edit")]
    case is BenchClient.Type:
      [rabbitmq, Self("--messages N", "Messages per round"), Self("--bytes SIZE", "Message size")]
    case is Ctl.Type:
      [Self("--data DIR", "The node's data directory"), Self("--formatter NAME", "Output format")]
    default: []
    }
  }

  private static let scenario = Self(
    "--scenario NAME", "Faults: a name from stoat scenarios, or a file")
  private static let queueTypes = Self("--queue-types LIST", "classic, mirrored, quorum, stream")
  private static let system = Self("--system NAME", "rabbitmq, embedded or simulated")
  private static let rabbitmq = Self("--rabbitmq VERSION", "A version from stoat rabbitmq install")
  private static let conf = Self("--rabbitmq-conf PATH", "Your rabbitmq.conf or conf.d")
  private static let nodes = Self("--nodes N", "Cluster size")
  private static let workload = Self(
    "--workload NAME", "What the clients do; see stoat help workloads")
  private static let set = Self("--set NAME=VALUE", "A parameter of the workload")
  private static let load = Self("--load TIME", "Length of the load phase, e.g. 90s")
  private static let seed = Self("--seed N", "Seed for all random choices")
  private static let budget = Self("--budget TIME", "Total time")
  private static let jobs = Self("--jobs N", "Runs at a time")
  private static let hosts = Self("--hosts FILE", "Remote hosts for the nodes")
  private static let expect = Self("--expect TEXT", "Expected outcome, e.g. quorum:valid")
  private static let noControl = Self("--no-control", "Skip the control run, which has no faults")
  private static let runsDirectory = Self("--runs-directory DIR", "Where runs are stored")

  private static let compare = [
    Self("--seeds RANGE", "One run per seed, e.g. 1..10"),
    Self("--app COMMAND", "Run your own program instead of a workload"),
  ]
  private static let assess = [
    rabbitmq, conf, Self("--definitions FILE", "Your exported definitions"),
    Self("--dry-run", "List your queues and the runs; start nothing"),
    Self("--target-version VERSION", "The version for the quorum queues"),
    Self("--groups N", "Queue groups to test, or all"),
    Self("--scenario LIST", "Scenarios instead of the standard set"), budget, jobs,
    Self("--net-tick TIME", "Override net_ticktime; 5s keeps the runs short"),
    Self("--resume", "Continue an interrupted assessment"),
  ]
  private static let rehearse = [
    Self("--definitions FILE", "Your exported definitions"), conf,
    Self("--rabbitmq VERSION", "The version that you run"),
    Self("--target-version VERSION", "The version that you move to"),
    Self("--route NAME", "in-place or blue-green"), nodes,
    Self("--queue NAME", "Convert only this queue"), budget,
    Self("--inject RUNS", "Further runs, e.g. kill@empty-1, or none"),
    Self("--app COMMAND", "Run your own program as a client"),
    Self("--dry-run", "Print the runbook; start nothing"),
  ]

  private static let nightly = [
    Self("--init", "Print a nightly file to edit"),
    Self("--dry-run", "Validate the file and list the runs"),
    Self("--store DIR", "Where the nights are stored"), budget, jobs,
    Self("--new", "Start a new night instead of resuming"),
  ]
  private static let explore = [
    Self("--verify-on VERSION", "Run each finding on this version too"),
    Self("--until-found", "Stop at the first finding"),
    Self("--shrink", "Shrink each finding afterwards"),
  ]
  private static let shrink = [
    Self("--output FILE", "The scenario to write; the report gets .md (required)"),
    Self("--finding NAME", "The finding to keep, if the run has several"), budget, jobs,
  ]
  private static let simulate = [
    Self("--seeds N", "How many seeds, or a range such as 1..10"),
    Self("--plant-bug NAME", "A deliberate bug, e.g. M4"),
    Self("--until-found", "Stop at the first failing seed"),
    Self("--compare", "Compare loss by queue type and policy"),
  ]
  private static let check = [
    Self("--explain", "Print a minimal counterexample"),
    Self("--checker NAME", "Run only this checker"),
    Self("--model NAME", "The model of a Jepsen history, e.g. cas-register"),
    Self("--json", "Print one JSON line per file and checker"),
    Self("--update", "Rewrite the run's results and reports"),
  ]
}
