import Environment

/// A heading of the complete help: something that a user wants to do, and the options for it.
struct OptionTask {
  let title: String
  private let names: [String]

  private init(_ title: String, _ names: String) {
    self.title = title
    self.names = names.split(whereSeparator: \.isWhitespace).map(String.init)
  }

  /// Options that a command does not share with others stay together, after the first task.
  static func groups(of options: [CommandPath.Parameter])
    -> [(title: String, options: [CommandPath.Parameter])]
  {
    func title(of option: CommandPath.Parameter) -> String {
      guard let group = option.group else { return own }
      let name = option.names[0]
      return all.first { $0.names.contains { name == $0 || name == "no-" + $0 } }?.title ?? group
    }
    let order = [all[0].title, own] + all.dropFirst().map(\.title) + options.map(title)
    let listed = all.flatMap(\.names)
    func rank(_ option: CommandPath.Parameter) -> Int {
      option.group == nil ? 0 : listed.firstIndex(of: option.names[0]) ?? 0
    }
    let sorted = options.sorted { rank($0) < rank($1) }
    return order.uniqued().map { heading in (heading, sorted.filter { title(of: $0) == heading }) }
  }

  private static let own = "Options"
  private static let all = [
    Self("Choose the test", "scenario queue-types workload set load seed"),
    Self("Choose the broker", "system rabbitmq rabbitmq-home upgrade-to khepri"),
    Self(
      "Run the nodes on other hosts",
      "hosts host identity ssh-config accept-new-host-keys cuts net-octet keep-remote"),
    Self("Set up the cluster", "nodes partition-handling net-tick boot-deadline"),
    Self(
      "Set up the queues",
      """
      queues mirrors sync-mode promote-on-failure promote-on-shutdown group-size policy queue-arg
      """),
    Self("Use your own configuration", "rabbitmq-conf advanced-config definitions like plugin"),
    Self(
      "Shape the traffic",
      "rate size producers consumers prefetch resend auto-ack transient failover stay-connected"),
    Self("Decide what must hold", "require not-require expect trace"),
    Self("Store and print results", "runs-directory keep-data quiet verbose"),
    Self(
      "Test an existing cluster",
      """
      attach attach-file attach-ca attach-certificate attach-key attach-name faults disrupt
      allow-in-use
      """),
    Self(
      "Test your application",
      "app setup helper generator check allow-apps promised-id completed-id start-in-order accept"),
    Self("Test Stoat itself", "plant-bug client"),
  ]
}
