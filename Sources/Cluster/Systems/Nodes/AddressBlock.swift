import Environment
import Harness
import Hosts
import SystemControl

/// Finds addresses and ports that no other run and no other program uses on any host of a run.
struct AddressBlock {
  /// Where the addresses have to be free: hosts that share their addresses with none of the others.
  var hosts: [any Host]
  /// Where everything is to be; only the octet is found here.
  var layout: NodeLayout
  var token: String

  init(hosts: [any Host], layout: NodeLayout, token: String) {
    self.hosts = hosts
    self.layout = layout
    self.token = token
  }

  /// A block for nodes that are all on one host.
  init(host: any Host, nodeCount: Int, directory: String, token: String) {
    self.init(
      hosts: [host], layout: NodeLayout(octet: 1, nodeCount: nodeCount, directory: directory),
      token: token)
  }

  /// Claims the addresses 127.<octet>.x.y, or a free block if `octet` is nil. Other runs try the
  /// same claim first, so that two runs never share a block.
  func claim(
    octet: Int?
  ) async throws(SystemFailure) -> (layout: NodeLayout, claim: AddressClaim) {
    if let octet {
      guard NodeLayout.octets.contains(octet) else {
        throw SystemFailure(
          .failed,
          "addresses 127.\(octet).x.y: use \(NodeLayout.octets.lowerBound) to "
            + "\(NodeLayout.octets.upperBound)")
      }
      return try await claimed(layout(octet))
    }
    let octets = Array(NodeLayout.octets)
    let start = Int(Fingerprint.hash(token) % UInt64(octets.count))
    var last = SystemFailure(.addressInUse, "")
    for octet in octets[start...] + octets[..<start] {
      do throws(SystemFailure) {
        return try await claimed(layout(octet))
      } catch {
        // Where not even that can be found out, no other block is free either.
        guard error.kind == .addressInUse else { throw error }
        last = error
      }
    }
    throw SystemFailure(
      last.kind, "no free address block 127.x.y.z for the run; last error: \(last)")
  }

  private func layout(_ octet: Int) -> NodeLayout {
    var layout = layout
    layout.octet = octet
    return layout
  }

  /// Claims the same block on every host, or on none.
  private func claimed(
    _ layout: NodeLayout
  ) async throws(SystemFailure) -> (NodeLayout, AddressClaim) {
    let results = await atOnce(hosts) { (host) async throws(SystemFailure) in
      do throws(SystemFailure) {
        // A broker may check its ports on every address when it boots, as RabbitMQ does.
        return try await host.claim(
          layout.claim.host, port: layout.claim.port, whenFree: layout.ports)
      } catch  where error.kind == .addressInUse && host.name != HostName.controller {
        throw SystemFailure(error.kind, "on \(host.name): \(error)")
      }
    }
    let claims = results.compactMap { try? $0.get() }
    let all = AddressClaim { for claim in claims { await claim.release() } }
    do {
      try results.check()
    } catch {
      await all.release()
      throw error
    }
    return (layout, all)
  }
}
