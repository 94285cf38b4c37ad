import Environment
import Hosts
import Program
package import Scenarios

/// The options that give the test cluster and its queues the user's own configuration.
package struct ConfigurationInput: Sendable {
  package var rabbitmqConf: [String] = []
  package var advancedConfig: String?
  package var definitions: String?
  package var like: String?
  package var policy: [String] = []
  package var queueArg: [String] = []
  package var plugin: [String] = []

  package init() {}

  /// What the options ask for; `scenario` is the value of `--scenario`.
  package func choice(scenario: String?) throws -> ConfigurationChoice {
    let paths = rabbitmqConf + plugin + [advancedConfig, definitions, scenario].compactMap(\.self)
    guard paths.count(where: { $0 == TextInput.standardInput }) <= 1 else {
      throw CommandFailure.usage("only one option can read standard input (-)")
    }
    var choice = ConfigurationChoice()
    choice.conf = rabbitmqConf.map { .path(ConfigurationChoice.Entry($0)) }
    choice.advancedConfig = advancedConfig.map { ConfigurationChoice.Entry($0) }
    choice.definitions = definitions.map { ConfigurationChoice.Entry($0) }
    choice.like = like.map { ConfigurationChoice.Entry($0) }
    choice.policy = policy.map { ConfigurationChoice.Entry($0) }
    choice.queueArguments = queueArg.map { ConfigurationChoice.Entry($0) }
    choice.plugins = plugin.map { ConfigurationChoice.Entry($0) }
    return choice
  }
}
