import ArgumentParser
import Requests

/// The options that give the test cluster and its queues the user's own configuration.
struct ConfigurationArguments: ParsableArguments {
  @Option(
    help: ArgumentHelp(
      """
      A rabbitmq.conf file, a conf.d directory, Kubernetes manifests or Bitnami Helm values, up to \
      4 MiB each; may be repeated. Listeners, paths, secrets and settings that contact other \
      systems are left out and listed. (default: none)
      """, valueName: "path"),
    completion: .file())
  var rabbitmqConf: [String] = []

  @Option(
    help: ArgumentHelp("An advanced.config file. (default: none)", valueName: "file"),
    completion: .file())
  var advancedConfig: String?

  @Option(
    help: ArgumentHelp(
      """
      Exported definitions (JSON, up to 256 MiB), or a manifest that holds them. Their policies \
      apply to the test queues. (default: none)
      """,
      valueName: "file"),
    completion: .file())
  var definitions: String?

  @Option(
    help: ArgumentHelp(
      """
      Give the test queues the arguments and effective policy of this queue in the definitions. \
      (default: none)
      """, valueName: "queue"))
  var like: String?

  @Option(
    help: ArgumentHelp(
      """
      A policy key of the test queues, e.g. message-ttl=60000, or a policy definition in JSON; may \
      be repeated. (default: none)
      """, valueName: "key=value"))
  var policy: [String] = []

  @Option(
    help: ArgumentHelp(
      "An argument of the test queues, e.g. x-max-length=1000; may be repeated. (default: none)",
      valueName: "key=value"))
  var queueArg: [String] = []

  @Option(
    help: ArgumentHelp(
      """
      Plugins to enable: comma-separated names, or an enabled_plugins file; may be repeated. \
      (default: none)
      """, valueName: "names"))
  var plugin: [String] = []

  var input: ConfigurationInput {
    var input = ConfigurationInput()
    input.rabbitmqConf = rabbitmqConf
    input.advancedConfig = advancedConfig
    input.definitions = definitions
    input.like = like
    input.policy = policy
    input.queueArg = queueArg
    input.plugin = plugin
    return input
  }
}
