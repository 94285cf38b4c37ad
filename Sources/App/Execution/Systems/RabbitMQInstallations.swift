import Environment
import Features
import Hosts
import Installation
import Planning
import Program
import RemoteHosts
package import Systems

/// The RabbitMQ that a system's nodes start with and the one that they upgrade to, as far as they
/// were found.
struct RabbitMQInstallations: Sendable {
  /// On this machine, or on the first host once that has been reached.
  private(set) var first: RabbitMQInstallation?
  private(set) var next: RabbitMQInstallation?
  /// Empty unless the hosts have been reached.
  private(set) var places: [RabbitMQHost] = []
  private(set) var missingFirst: CommandFailure?
  private var missingNext: CommandFailure?
  private let spec: SystemSpec

  init(of spec: SystemSpec, on hosts: ReachedHosts?, copies: RabbitMQCopies?) async throws {
    self.spec = spec
    if spec.version != nil, spec.home != nil {
      throw CommandFailure.usage("use either --rabbitmq or --rabbitmq-home, not both")
    }
    if let hosts {
      places = try await Self.find(spec, on: hosts, copies: copies)
      (first, next) = (places[0].installation, places[0].next)
      return
    }
    (first, missingFirst) = try await findLocally { try await Self.home(of: spec) }
    guard let target = spec.upgradeTo else { return }
    (next, missingNext) = try await findLocally { try await Self.home(ofUpgrade: target) }
  }

  /// A version that is not installed is taken by its name.
  var release: BrokerRelease? { first?.release ?? spec.version.flatMap(BrokerRelease.init(_:)) }
  var upgrade: BrokerRelease? { next?.release ?? spec.upgradeTo.flatMap(BrokerRelease.init(_:)) }

  /// False while hosts that have not been reached may have another release than this machine.
  var isConfirmed: Bool {
    guard let hosts = spec.hosts, places.isEmpty else { return true }
    return spec.version != nil && hosts.inventory.hosts.allSatisfy { $0.rabbitmqHome == nil }
  }

  /// Throws `unavailable` if a version is not installed, or its Erlang is too old.
  func check() throws {
    if let missing = missingFirst ?? missingNext { throw missing }
    if spec.hosts == nil {
      try first?.checkErlang()
      try next?.checkErlang()
    }
    try RabbitMQHost.checkVersions(of: places)
    for host in places {
      try host.installation.checkErlang(on: host.place.host.name)
      try host.next?.checkErlang(on: host.place.host.name)
    }
  }

  /// Hosts need a named version to be installed here, because they get a copy of it. Any other
  /// directory may exist only there.
  private func findLocally(in home: () async throws -> String?) async throws -> (
    RabbitMQInstallation?, CommandFailure?
  ) {
    do {
      let directory = try await home()
      guard spec.hosts == nil else {
        return (try? await RabbitMQInstallation.local(home: directory), nil)
      }
      return (try await RabbitMQInstallation.local(home: directory), nil)
    } catch  where CommandFailure(error).status == ExitStatus.unavailable {
      return (nil, CommandFailure(error))
    }
  }

  /// The RabbitMQ of each host, looked for on all of them at the same time. A copy counts whether
  /// or not it has been made.
  private static func find(
    _ spec: SystemSpec, on hosts: ReachedHosts, copies known: RabbitMQCopies?
  )
    async throws -> [RabbitMQHost]
  {
    let home = try await home(of: spec)
    let upgraded: String?? =
      if let target = spec.upgradeTo { try await Self.home(ofUpgrade: target) } else { nil }
    let copies = if let known { known } else { try await RabbitMQCopies(for: spec, on: hosts) }
    let results = await atOnce(hosts.hosts) { (host) async throws(SystemFailure) in
      let own = host.reach.entry.rabbitmqHome ?? home
      var found = RabbitMQHost(host.nodeHost, try await find(copies.first, orIn: own, on: host))
      if let upgraded { found.next = try await find(copies.next, orIn: upgraded, on: host) }
      return found
    }
    var problems = HostProblems()
    for case (let host, .failure(let failure)) in zip(hosts.hosts, results) {
      problems.add(failure, of: host.host.name)
    }
    try problems.check()
    return try results.map { try $0.get() }
  }

  private static func find(_ copy: RabbitMQCopy?, orIn home: String?, on host: ReachedHost)
    async throws(SystemFailure) -> RabbitMQInstallation
  {
    if let installation = copy?.installation(on: host) { return installation }
    return try await RabbitMQInstallation.find(home: home, on: host.host)
  }

  /// The directory of the chosen RabbitMQ; nil for the system package.
  private static func home(of spec: SystemSpec) async throws -> String? {
    guard let version = spec.version else { return spec.home }
    return try await home(ofVersion: version)
  }

  /// The directory that `--upgrade-to` names, by absolute path or by version.
  private static func home(ofUpgrade target: String) async throws -> String? {
    target.hasBytePrefix("/") ? target : try await home(ofVersion: target)
  }

  /// The directory of a version in the user's cache; nil if it is the machine's own version.
  static func home(ofVersion version: String) async throws -> String? {
    if !UnpackedRabbitMQ.has(version),
      (try? await RabbitMQInstallation.local(home: nil))?.version == version
    {
      return nil
    }
    return try UnpackedRabbitMQ.home(version)
  }
}

extension RabbitMQInstallation {
  /// The RabbitMQ in a directory of this machine, or the installed one; throws if it is not there.
  package static func local(home: String?) async throws -> RabbitMQInstallation {
    if home?.isEmpty == true {
      throw CommandFailure.usage("--rabbitmq-home is empty: give a directory, or omit the option")
    }
    do throws(SystemFailure) {
      // Nodes have another working directory.
      return try await find(home: home.map(Paths.absolute), on: HostsAtHand.controller)
    } catch {
      guard home == nil, error.kind == .unavailable else { throw error }
      let cached = UnpackedRabbitMQ.versions
      guard cached.isEmpty else {
        throw SystemFailure(
          .unavailable,
          "RabbitMQ is not installed as a system package. Choose one of "
            + "\(cached.joined(separator: ", ")) "
            + "with --rabbitmq, or with the option rabbitmq of a nightly file.")
      }
      throw SystemFailure(
        .unavailable,
        "\(error.description) To try Stoat on its own model of RabbitMQ, run: \(embeddedDemo)")
    }
  }

  /// The command of `make demo`, which needs neither RabbitMQ nor Erlang.
  package static let embeddedDemo =
    "stoat compare --system embedded --scenario split-brain --seed 1 --no-control --load 36s "
    + "--expect scenario"
}
