import CanonicalJSON

/// The part of the schema about the RabbitMQ configuration and the queue settings.
enum ConfigurationSchema {
  static let properties = [
    JSONMember("rabbitmq-conf", conf),
    JSONMember("advanced-config", word("An advanced.config file, or a block with its lines.")),
    JSONMember("definitions", word("An exported definitions file, relative to the scenario.")),
    JSONMember("like", word("The queue in the definitions whose settings the test queues get.")),
    JSONMember("policy", map("Policy keys of the test queues, with their values.")),
    JSONMember("operator-policy", map("Operator policy keys of the test queues.")),
    JSONMember("queue-args", map("Arguments of the test queues, with their values.")),
    JSONMember("queue-arg", map("An alias of queue-args.")),
    JSONMember("plugins", words("Plugins to enable: names, or an enabled_plugins file.")),
    JSONMember("plugin", words("An alias of plugins.")),
    JSONMember("app", words("Shell commands to run in place of the workload; needs --allow-apps.")),
    JSONMember("setup", words("Shell commands that run to their end before the programs start.")),
    JSONMember("helper", words("Shell commands that run beside the programs, and are not judged.")),
    JSONMember("generator", words("Shell commands that drive the programs, and stop before them.")),
    JSONMember("check", words("Shell commands that run after the programs; exit codes count.")),
    JSONMember("promised-id", word("A regular expression for the IDs of accepted work.")),
    JSONMember("completed-id", words("Regular expressions for the IDs of completed work.")),
    JSONMember(
      "start-in-order", ScenarioSchema.flag("Start each program once the previous uses a queue.")),
    JSONMember("accept", words("Intended findings, such as discarded; 2:discarded for program 2.")),
  ]

  private static let conf: JSONValue = [
    "description": "A rabbitmq.conf file or conf.d directory, inline settings, or a list of those.",
    "type": ["string", "object", "array"], "minLength": 1,
    "items": ["type": ["string", "object"]],
  ]

  private static func word(_ description: String) -> JSONValue {
    ["description": .string(description), "type": "string", "minLength": 1]
  }

  private static func words(_ description: String) -> JSONValue {
    [
      "description": .string(description), "type": ["string", "array"], "minLength": 1,
      "items": ["type": "string"],
    ]
  }

  static func map(_ description: String) -> JSONValue {
    [
      "description": .string(description), "type": "object",
      "additionalProperties": ["type": ["string", "integer", "boolean", "array"]],
    ]
  }
}
