import Harness

/// What the environment of a result says about the user's configuration.
package struct ConfigurationFacts: Hashable, Sendable {
  private static let effectivePrefix = "effective "
  private static let omittedPrefix = "left out: "
  private static let allowedPrefix = "allowed outcome "

  /// Settings, policies and arguments as the nodes reported them.
  package private(set) var effective: [EnvironmentSetting] = []
  /// The keys that the test cluster did not get, each with the reason.
  package private(set) var omitted: [EnvironmentSetting] = []
  /// The losses and duplicates that policies and client choices allow, as sentences.
  package private(set) var allowances: [String] = []
  /// The rest of the environment.
  package private(set) var others: [EnvironmentSetting] = []

  package init(_ environment: [EnvironmentSetting]) {
    for setting in environment {
      if let inner = setting.removing(Self.effectivePrefix) {
        effective.append(inner)
      } else if let inner = setting.removing(Self.omittedPrefix) {
        omitted.append(inner)
      } else if setting.name.hasPrefix(Self.allowedPrefix) {
        allowances.append(setting.value)
      } else {
        others.append(setting)
      }
    }
  }

  /// The entries that a plan adds to the environment of its result.
  static func settings(of plan: TestPlan) -> [EnvironmentSetting] {
    let omitted = plan.cluster.configuration.omitted.map { setting in
      EnvironmentSetting(
        "\(omittedPrefix)\(setting.key) (\(setting.source.rawValue))", setting.reason)
    }
    let allowed = plan.allowances.enumerated().map { index, sentence in
      EnvironmentSetting("\(allowedPrefix)\(index + 1)", sentence)
    }
    return (plan.groups.isEmpty ? clients(plan.traffic) : []) + omitted + allowed
  }

  private static func clients(_ traffic: Traffic) -> [EnvironmentSetting] {
    let choices: [String?] = [
      traffic.producers.map { Readable.counted($0, "producer") + " per queue" },
      traffic.consumers.map { Readable.counted($0, "consumer") + " per queue" },
      traffic.resendsUnconfirmed ? "unconfirmed messages are resent" : nil,
      traffic.acknowledgesAutomatically ? "automatic acks" : nil,
      traffic.isTransient ? "transient messages" : nil,
      traffic.failsOver ? RunResult.failoverChoice : nil,
      traffic.staysCancelled ? "cancelled consumers stay connected" : nil,
    ]
    let words = choices.compactMap(\.self).joined(separator: ", ")
    return words.isEmpty ? [] : [EnvironmentSetting(RunResult.clientChoices, words)]
  }
}

extension EnvironmentSetting {
  fileprivate func removing(_ prefix: String) -> EnvironmentSetting? {
    name.hasPrefix(prefix) ? EnvironmentSetting(String(name.dropFirst(prefix.count)), value) : nil
  }
}
