import Copies
import Environment
import Hosts
import Installation
import Locks
package import RemoteHosts
import Systems

/// One RabbitMQ of this machine, and the hosts that run a copy of it.
package struct RabbitMQCopy: Sendable {
  private static let progressInterval = Duration.milliseconds(100)

  let image: RabbitMQImage
  package let hosts: ReachedHosts

  package var version: String { image.version }

  /// Nil unless it is one of the hosts.
  func installation(on host: ReachedHost) -> RabbitMQInstallation? {
    guard hosts.hosts.contains(where: { $0.host.name == host.host.name }) else { return nil }
    return image.installation(in: directory(on: host))
  }

  /// Whether the host has a copy, which may be damaged.
  package func isPresent(on host: ReachedHost) async -> Bool {
    (try? await host.copies().contains(image.name)) == true
  }

  /// Throws if a host cannot run a copy, or has no room for one. It changes nothing.
  package func check() async throws {
    try await hosts.problems { (host) async throws(SystemFailure) in
      try await checkLibraries(of: host)
      if await isPresent(on: host) { return }
      let (files, free) = (
        try image.files(in: directory(on: host)), try await host.probe().freeBytes
      )
      if let shortage = files.shortage(in: host.directory, freeBytes: free) {
        throw SystemFailure(.unavailable, "cannot copy RabbitMQ \(version): \(shortage)")
      }
    }.check()
  }

  /// Verifies the copy of each host, and sends the files to those that have no intact one.
  func send(warn: @escaping @Sendable (String) -> Void) async throws {
    try await hosts.problems(checkLibraries).check()
    let transfers = Transfers()
    let (observer, start) = (CopyProgress.observer.get(), ContinuousClock.now)
    let report: @Sendable (CopyProgress.Stage) -> Void = { stage in
      let bytes = transfers.bytes.withLock { $0 }
      if bytes.isEmpty { return }
      observer?(
        CopyProgress(
          stage: stage, version: version,
          hosts: hosts.hosts.map(\.host.name).filter { bytes[$0] != nil },
          sentBytes: bytes.values.reduce(0) { $0 + $1.sent },
          totalBytes: bytes.values.reduce(0) { $0 + $1.total }, elapsed: .now - start))
    }
    let problems = await withDiscardingTaskGroup { group in
      group.addTask {
        while (try? await Task.sleep(for: Self.progressInterval)) != nil { report(.sending) }
      }
      defer { group.cancelAll() }
      return await hosts.problems { (host) async throws(SystemFailure) in
        guard try await send(to: host, transfers) == .damaged else { return }
        warn("host \(host.host.name): replaced a damaged copy of RabbitMQ \(version)")
      }
    }
    report(problems.isEmpty ? .done : .failed)
    try problems.check()
  }

  private func send(to host: ReachedHost, _ transfers: Transfers) async throws(SystemFailure)
    -> CopyAnswer
  {
    let (name, directory) = (host.host.name, directory(on: host))
    let files = try await onOwnThread { () throws(SystemFailure) in try image.files(in: directory) }
    let total = files.size
    do throws(SystemFailure) {
      return try await host.copy(files, to: directory) { sent in
        transfers.bytes.withLock { $0[name] = (sent, total) }
      }
    } catch {
      let reason = error.description.removingBytePrefix("host \(name): ") ?? error.description
      throw SystemFailure(
        .unavailable, "could not copy RabbitMQ \(version): \(reason)", isTemporary: true)
    }
  }

  private func checkLibraries(of host: ReachedHost) async throws(SystemFailure) {
    guard let lack = try await image.requirements.unmet(on: host.host) else { return }
    throw SystemFailure(
      .unavailable,
      "cannot copy RabbitMQ \(version): its Erlang \(lack). Choose a version from conda-forge (see "
        + "stoat rabbitmq list), or install RabbitMQ on the host and set its rabbitmq-home")
  }

  private func directory(on host: ReachedHost) -> String { "\(host.copiesDirectory)/\(image.name)" }
}

private final class Transfers: Sendable {
  /// By host.
  let bytes = Lock<[String: (sent: Int, total: Int)]>([:])
}
