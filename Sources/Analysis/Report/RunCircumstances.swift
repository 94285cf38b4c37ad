import Environment
import Harness
import Judging
import Operations

extension RunResult {
  /// How long the run and its history were, with what each of the times is; one line where they do
  /// not differ.
  var lengths: [(name: String, value: String)] {
    let whole = identity.duration
    guard let history = historyLength, whole - history >= .seconds(1) else {
      return [("duration", Readable.duration(whole))]
    }
    return [
      (
        "history",
        "\(Readable.duration(history)); all times in this report count from its start"
      ),
      (
        "total duration",
        "\(Readable.duration(whole)), including cluster startup, control run and shutdown"
      ),
    ]
  }

  /// How late a change in the cluster is seen.
  var lookWords: String {
    let pause = setting(EnvironmentSetting.lookInterval)
    return pause.map {
      "The cluster is polled \($0) after each response, so a change may be seen that much later, "
        + "or later still if nodes respond slowly."
    } ?? "The polling interval is unknown, so a change may be older than shown."
  }

  /// The environment without what reports say of the plan anyway.
  var otherSettings: [EnvironmentSetting] {
    ConfigurationFacts(environment).others
      .filter { $0 != EnvironmentSetting("nodes", "\(cluster.nodes)") }
      .map { EnvironmentSetting(Self.displayNames[$0.name] ?? $0.name, $0.value) }
  }

  /// The names of settings are keys in environment.json, so they are reworded only for display.
  private static let displayNames = [
    "cuts between nodes": "network partitions",
    "disorder of packets between nodes": "packet faults",
    "pause between looks at the cluster": "cluster polling interval",
    "deadline of confirms": "confirm timeout",
    "relay lag, worst": "TCP proxy lag, worst",
    "relays apart in a fault, worst": "fault timing skew between TCP proxies, worst",
  ]
}
