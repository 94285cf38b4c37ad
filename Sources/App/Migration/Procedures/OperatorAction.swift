import Program

/// What RabbitMQ's tools cannot do. The script asks an operator, or calls their hook with the raw
/// value and the arguments.
package enum OperatorAction: String, CaseIterable, Sendable {
  case prepareNodes = "prepare-nodes"
  case buildCluster = "build-cluster"
  case pauseClients = "pause-clients"
  case resumeClients = "resume-clients"
  case pauseConsumers = "pause-consumers"
  case resumeConsumers = "resume-consumers"
  case pausePublishers = "pause-publishers"
  case resumePublishers = "resume-publishers"
  case stopConsumers = "stop-consumers"
  case startConsumers = "start-consumers"
  case movePublishers = "move-publishers"
  case upgradeNode = "upgrade-node"
  case approve

  /// The arguments that a hook gets.
  package var arguments: String {
    switch self {
    case .prepareNodes, .buildCluster: "SETTING..."
    case .pauseClients, .resumeClients, .pauseConsumers, .resumeConsumers, .pausePublishers,
      .resumePublishers:
      "VHOST QUEUE..."
    case .stopConsumers, .startConsumers, .movePublishers: "CLUSTER"
    case .upgradeNode: "NODE VERSION"
    case .approve: "STEP"
    }
  }

  /// What the script tells the operator, before it lists the arguments.
  package var instruction: String {
    switch self {
    case .prepareNodes:
      "On every node, add any settings below to rabbitmq.conf. No restart is needed."
    case .buildCluster:
      "Build the new cluster with your plugins, and with any settings below in rabbitmq.conf. "
        + "Set NEW and OLD_URI."
    case .pauseClients:
      "Stop the publishers that send to these queues by name, and the consumers of these queues."
    case .resumeClients: "Start all clients of these queues again."
    case .pauseConsumers: "Stop the consumers of these queues."
    case .resumeConsumers: "Start the consumers of these queues again."
    case .pausePublishers: "Stop the publishers that send to these queues by name."
    case .resumePublishers: "Start the other clients of these queues again."
    case .approve: "This step cannot be rolled back. Make sure that your applications work."
    case .stopConsumers: "Stop all consumers of this cluster."
    case .startConsumers: "Start the consumers with the address of this cluster."
    case .movePublishers: "Restart the publishers with the address of this cluster."
    case .upgradeNode:
      "Stop this node, install this version of RabbitMQ with an Erlang that it supports, and start "
        + "the node again."
    }
  }

  /// The line of a step. `arguments` are already quoted for a shell.
  func line(_ arguments: String) -> String {
    "operator \(ShellWord.quoted(instruction)) \(rawValue)" + (arguments.isEmpty ? "" : " ")
      + arguments
  }
}
