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
      return [("took", Readable.duration(whole))]
    }
    return [
      (
        "history",
        "\(Readable.duration(history)); all times in this report count from its beginning"
      ),
      (
        "took in all",
        "\(Readable.duration(whole)), with everything that came before and after the history"
      ),
    ]
  }

  /// How late a change in the cluster is seen.
  var lookWords: String {
    let pause = environment.first { $0.name == EnvironmentSetting.lookInterval }?.value
    return pause.map {
      "The cluster is asked \($0) after its last answers, so that a change may be seen that much "
        + "late, and later still while nodes are slow to answer."
    } ?? "How often the cluster was asked is not known: a change may be older."
  }

  /// The environment without what reports say of the plan anyway.
  var otherSettings: [EnvironmentSetting] {
    environment.filter { $0 != EnvironmentSetting("nodes", "\(cluster.nodes)") }
  }
}
