import Hosts
import Testing

@testable import Systems

/// The RabbitMQ of this machine; nil if there is none.
func realInstallation() async -> RabbitMQInstallation? {
  try? await RabbitMQInstallation.find(home: nil, on: LocalHost())
}

/// What tests that need a RabbitMQ say where there is none.
let needsRabbitMQ = ConditionTrait.enabled(
  "install rabbitmq-server: apt-get install rabbitmq-server"
) { await realInstallation() != nil }
