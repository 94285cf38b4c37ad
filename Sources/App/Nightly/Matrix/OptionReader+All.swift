import Exploration
import Harness
import Rehearsal
import Requests

extension ComparisonInput {
  init(_ assignments: [OptionAssignment]) throws {
    self.init()
    try OptionReader.read(assignments, into: &self, by: OptionReader<Self>.all)
  }
}

extension SearchInput {
  init(_ assignments: [OptionAssignment]) throws {
    self.init()
    try OptionReader.read(assignments, into: &self, by: OptionReader<Self>.all)
  }
}

extension OptionReader<ComparisonInput> {
  static var all: [Self] {
    let plan = OptionReader<PlanInput>.ofComparisons + OptionReader<PlanInput>.shared
    return plan.map { $0.within(\ComparisonInput.plan) }
      + OptionReader<SystemInput>.all.map { $0.within(\ComparisonInput.system) }
      + [.text("expect", \.expect), .flag("no-control", \.noControl)]
  }
}

extension OptionReader<RehearsalInput> {
  static var all: [Self] {
    let names = [
      "definitions", "rabbitmq-conf", "advanced-config", "plugin", "nodes", "net-tick", "app",
      "setup", "helper", "generator", "check",
    ]
    let plan = OptionReader<PlanInput>.ofComparisons + OptionReader<PlanInput>.shared
    return plan.filter { names.contains($0.option.name) }.map { $0.within(\RehearsalInput.plan) }
      + [
        .text("rabbitmq", \.rabbitmq),
        .text("target-version", \.targetVersion),
        .value("route", \.route) { $0 },
        .list("inject", \.inject),
        .list("queue", \.queues),
        .list("group", \.groups),
        .list("ignore-queues", \.ignoredQueues),
        .list("retry-queues", \.retryQueues),
        .list("accept", \.accepted),
        .value("budget", \.budget, OptionText.duration),
        .value("sample", \.sample, OptionText.integer),
        .value("rate", \.rate, OptionText.integer),
        .value("backlog", \.backlog, OptionText.integer),
      ]
  }
}

extension OptionReader<SearchInput> {
  static var all: [Self] {
    let own: [Self] = [
      .value("seed", \.seed, OptionText.seed),
      .value("runs", \.runs, OptionText.integer),
      .value("jobs", \.jobs, OptionText.integer),
      .text("verify-on", \.verifyOn),
      // Earlier releases took it, and searched all the same.
      Self(option: MatrixOption("dry-run", .flag)) { _, _ in },
    ]
    return own + OptionReader<PlanInput>.shared.map { $0.within(\SearchInput.plan) }
      + OptionReader<SystemInput>.all.map { $0.within(\SearchInput.system) }
  }
}

extension OptionReader<PlanInput> {
  fileprivate static var ofComparisons: [Self] {
    let values: [Self] = [
      .text("scenario", \.schedule),
      .value("mirrors", \.mirrors, OptionText.replicas),
      .text("sync-mode", \.syncMode),
      .text("promote-on-failure", \.promoteOnFailure),
      .text("promote-on-shutdown", \.promoteOnShutdown),
      .value("queues", \.queues, OptionText.integer),
      .value("load", \.load, OptionText.duration),
      .text("rate", \.traffic.rate),
      .text("size", \.traffic.size),
      .value("producers", \.traffic.producers, OptionText.integer),
      .value("consumers", \.traffic.consumers, OptionText.integer),
      .text("prefetch", \.traffic.prefetch),
      Self(option: MatrixOption("set", .repeatable)) {
        $1.settings += try OptionText.parameters($0)
      },
      .list("app", \.applications),
      .list("setup", \.applicationOptions.setup),
      .list("helper", \.applicationOptions.helpers),
      .list("generator", \.applicationOptions.generators),
      .list("check", \.applicationOptions.checks),
      .text("promised-id", \.applicationOptions.promisedPattern),
      .list("completed-id", \.applicationOptions.completedPatterns),
      .flag("start-in-order", \.applicationOptions.startsInOrder),
      .list("accept", \.applicationOptions.accepted),
    ]
    let toggles: [[Self]] = [
      toggle("resend", \.traffic.resend),
      toggle("auto-ack", \.traffic.autoAck),
      toggle("transient", \.traffic.transient),
      toggle("failover", \.traffic.failover),
      toggle("stay-connected", \.traffic.stayConnected),
    ]
    return values + toggles.joined()
  }

  /// Those that a search has too.
  fileprivate static var shared: [Self] {
    [
      .text("kinds", \.kinds),
      .value("nodes", \.nodes, OptionText.integer),
      .text("partition-handling", \.partitionHandling),
      .value("net-tick", \.netTick, OptionText.duration),
      .value("group-size", \.groupSize, OptionText.replicas),
      .text("workload", \.workload),
      .value("boot-deadline", \.bootDeadline, OptionText.duration),
      .list("require", \.require),
      .list("not-require", \.notRequire),
      .list("rabbitmq-conf", \.brokerConfiguration.rabbitmqConf, isPath: true),
      .text("advanced-config", \.brokerConfiguration.advancedConfig, isPath: true),
      .text("definitions", \.brokerConfiguration.definitions, isPath: true),
      .text("like", \.brokerConfiguration.like),
      .list("policy", \.brokerConfiguration.policy),
      .list("queue-arg", \.brokerConfiguration.queueArg),
      .list("plugin", \.brokerConfiguration.plugin),
    ]
  }
}

extension OptionReader<SystemInput> {
  fileprivate static var all: [Self] {
    toggle("trace", \.trace) + [
      .value("system", \.system) { $0 },
      .list("plant-bug", \.plantBug),
      .value("client", \.client) { $0 },
      .text("rabbitmq", \.rabbitmq),
      .text("rabbitmq-home", \.rabbitmqHome, isPath: true),
      .text("upgrade-to", \.upgradeTo),
      .flag("khepri", \.khepri),
      .value("net-octet", \.netOctet, OptionText.integer),
      .flag("keep-data", \.keepData),
      .flag("keep-remote", \.keepRemote),
      .value("cuts", \.cuts) { $0 },
      .text("attach", \.attached.attach),
      .text("attach-file", \.attached.attachFile, isPath: true),
      .text("attach-ca", \.attached.attachCA, isPath: true),
      .text("attach-certificate", \.attached.attachCertificate, isPath: true),
      .text("attach-key", \.attached.attachKey, isPath: true),
      .text("attach-name", \.attached.attachName),
      .text("faults", \.attached.faults, isPath: true),
      .text("disrupt", \.disrupt),
      .flag("allow-in-use", \.allowInUse),
      .text("hosts", \.hosts.hosts, isPath: true),
      .text("host", \.hosts.host),
      .list("identity", \.hosts.identity, isPath: true),
      .text("ssh-config", \.hosts.sshConfig, isPath: true),
      .flag("accept-new-host-keys", \.hosts.acceptNewHostKeys),
    ]
  }
}
