package import Environment
package import Harness

/// A system that takes the part of an application's definitions that AMQP cannot declare.
package protocol DefinitionsImport: System {
  /// Whether it has further virtual hosts and users. If not, `/` stands for the first virtual host.
  var hasVirtualHosts: Bool { get }
  /// Creates virtual hosts, users, permissions and policies. Every user gets the password of
  /// `credentials`, and every policy the keys of the `template` queue.
  func create(_ definitions: ApplicationDefinitions, template: QueuePlan)
    async throws(SystemFailure)
}
