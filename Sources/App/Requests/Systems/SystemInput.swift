import Broker
import BrokerServer
import Capabilities
import Clients
import Environment
package import Execution
import Installation
import Management
package import Planning
import Program
import Systems

/// The options that choose and configure the system under test.
package struct SystemInput: Sendable {
  /// The systems that can be started.
  package static let systems = ["rabbitmq", "embedded", "simulated"]

  package var system = "rabbitmq"
  package var plantBug: [String] = []
  package var attached = AttachInput()
  package var disrupt: String?
  package var allowInUse = false
  package var client = ClientKind.stoat.rawValue
  package var rabbitmqHome: String?
  package var rabbitmq: String?
  package var upgradeTo: String?
  package var khepri = false
  /// Nil for the command's default.
  package var trace: Bool?
  package var netOctet: Int?
  package var keepData = false
  package var keepRemote = false
  package var cuts = "relay"
  package var hosts = HostInput()

  package init() {}

  /// The system that these options and the environment describe.
  /// With `--faults`, it reads the cluster's settings.
  package func spec(isDryRun: Bool = false, notices: Notices) async throws -> SystemSpec {
    let addresses = try attached.addresses(notices: notices)
    var spec = SystemSpec(.attached)
    if addresses.isEmpty {
      spec.broker = try known("system", system.lowercased(), among: Self.systems) {
        Self.systems.contains($0) ? SystemSpec.Broker(rawValue: $0) : nil
      }
      spec.cuts = try known("partition method", cuts.lowercased())
    }
    spec.client = try known("client", client.lowercased())
    spec.hosts = try hosts.spec(hasFaultsFile: attached.faults != nil)
    spec.netOctet = netOctet
    spec.keepsData = keepData
    spec.keepsRemoteFiles = keepRemote
    spec.version = rabbitmq
    spec.home = rabbitmqHome
    spec.upgradeTo = upgradeTo.map { Self.upgradeTarget($0) }
    spec.usesKhepri = khepri
    spec.tracesReplicas = trace ?? false
    spec.plantedBugs = plantBug.map { bug in
      PlantedBugs.allNames.first { $0.lowercased() == bug.lowercased() } ?? bug
    }
    spec.addresses = addresses
    spec.tls = attached.tls
    guard let access = try await attached.access(to: addresses, login: hosts) else {
      if disrupt == nil, !allowInUse { return spec }
      throw CommandFailure.usage("--disrupt and --allow-in-use need --faults")
    }
    let survey = try await ClusterSurvey(of: access)
    let consent = ManagedSystem.Consent(clusterName: disrupt, allowsInUse: allowInUse)
    if let refusal = consent.refusal(of: survey), !isDryRun || disrupt != nil {
      throw CommandFailure.usage(refusal)
    }
    notices.warn(access.file.warnings + survey.warnings)
    spec.disruption = Disruption(
      file: access.file, login: try hosts.login(), consent: consent, survey: survey)
    spec.usesKhepri = survey.usesKhepri
    return spec
  }

  /// The same, with what it supports.
  package func resolved(isDryRun: Bool = false, notices: Notices) async throws -> ResolvedSystem {
    let system = try await spec(isDryRun: isDryRun, notices: notices).resolved()
    notices.warn(system.versionWarnings)
    return system
  }

  /// A version as it is, or a directory as an absolute path. An installed version takes precedence
  /// over a directory of the same name.
  private static func upgradeTarget(_ text: String) -> String {
    let isDirectory =
      text.contains(byte: "/") || (Paths.isDirectory(text) && !UnpackedRabbitMQ.has(text))
    return isDirectory ? Paths.absolute(text) : text
  }

  /// What has to be in the environment so that a command does the same again, passwords left out.
  package func reproductionPrefix(for spec: SystemSpec) -> String {
    guard !spec.addresses.isEmpty, attached.attach == nil, attached.attachFile == nil else {
      return ""
    }
    let uris = spec.addresses.map { $0.uri(login: "USER:PASSWORD@") }
    return "\(AttachedBrokers.variable)=\(uris.joined(separator: ",")) "
  }
}

extension SystemSpec {
  /// The options that choose this system. Placeholders stand for the files that hold addresses and
  /// credentials.
  package var arguments: [String] {
    var words: [String] = []
    switch broker {
    case .rabbitmq: break
    case .embedded, .simulated: words += ["--system", broker.rawValue]
    case .attached: words += ["--attach-file", "URI_FILE"]
    }
    if disruption != nil {
      words += ["--faults", "FAULTS_FILE", "--disrupt", "CLUSTER_NAME"]
    }
    for bug in plantedBugs { words += ["--plant-bug", bug] }
    if traits.startsRabbitMQ {
      if let version { words += ["--rabbitmq", version] }
      if let home { words += ["--rabbitmq-home", home] }
      if let next = upgradeTo { words += ["--upgrade-to", next] }
      if usesKhepri { words.append("--khepri") }
      if tracesReplicas { words.append("--trace") }
    }
    if hosts != nil { words += ["--hosts", "HOSTS_FILE"] }
    if cuts != .relay { words += ["--cuts", cuts.rawValue] }
    if client != .stoat { words += ["--client", client.rawValue] }
    return words
  }
}
