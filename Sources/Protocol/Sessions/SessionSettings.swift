package import AMQP
package import Harness
package import SystemControl

/// What a client's session needs to know besides where to connect.
package struct SessionSettings: Sendable {
  /// How messages of this run are made and recognised.
  package let body: MessageBody
  /// Names, limits and deadlines of the connection.
  package let configuration: SessionConfiguration
  package let queueDefaults: QueueDefaults
  /// Whether consumers and gets use `no-ack`.
  package let noAck: Bool

  /// Settings for a client called `name`, with the deadlines and traffic of a plan.
  package init(
    name: String, credentials: Credentials, deadlines: Deadlines, body: MessageBody,
    queueDefaults: QueueDefaults = .planOnly, traffic: Traffic = Traffic()
  ) {
    var configuration = SessionConfiguration()
    configuration.user = credentials.user
    configuration.password = credentials.password
    configuration.virtualHost = credentials.virtualHost
    configuration.connectionName = name
    configuration.operationTimeout = deadlines.operation
    configuration.confirmTimeout = deadlines.confirm
    var body = body
    if traffic.isTransient { body.isTransient = true }
    self.init(
      configuration: configuration, body: body, queueDefaults: queueDefaults,
      noAck: traffic.acknowledgesAutomatically)
  }

  /// Settings with every limit and deadline given.
  package init(
    configuration: SessionConfiguration, body: MessageBody,
    queueDefaults: QueueDefaults = .planOnly, noAck: Bool = false
  ) {
    self.configuration = configuration
    self.body = body
    self.queueDefaults = queueDefaults
    self.noAck = noAck
  }
}
