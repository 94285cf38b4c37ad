package import CanonicalJSON
import Clients
import Harness
import Operations
import RemoteHosts
import Systems

extension SystemSpec: JSONRecord {
  package static let codec = JSONCodec<Self>.object { field in
    var spec = try SystemSpec(field("broker", \.broker, .choice))
    spec.client = try field("client", \.client, .choice)
    spec.hosts = try field("hosts", \.hosts, .optional(hosts))
    spec.cuts = try field("cuts", \.cuts, .choice)
    spec.netOctet = try field("net_octet", \.netOctet, .optional(.integer()))
    spec.keepsData = try field("keep_data", \.keepsData, .bool)
    spec.keepsRemoteFiles = try field("keep_remote", \.keepsRemoteFiles, .bool)
    spec.version = try field("rabbitmq", \.version, .optional(.string))
    spec.home = try field("rabbitmq_home", \.home, .optional(.string))
    spec.upgradeTo = try field("upgrade_to", \.upgradeTo, .optional(.string))
    spec.usesKhepri = try field("khepri", \.usesKhepri, .bool)
    spec.tracesReplicas = try field("trace", \.tracesReplicas, .bool, omitting: false)
    spec.plantedBugs = try field("planted_bugs", \.plantedBugs, .list(.string))
    spec.diskLoser = try field("lose_disk", \.diskLoser, .optional(.node(of: 9)))
    spec.addresses = try field("attach", \.addresses, .list(address))
    spec.tls = try TLSSettings(
      authorities: field("attach_ca", \.tls.authorities, .optional(.string)),
      certificate: field("attach_certificate", \.tls.certificate, .optional(.string)),
      key: field("attach_key", \.tls.key, .optional(.string)),
      serverName: field("attach_name", \.tls.serverName, .optional(.string)))
    return spec
  }

  private static let address = JSONCodec<AttachedAddress>.converted(
    .string, expected: "an AMQP URI", write: { $0.uri() },
    read: { try? AttachedAddress(parsing: $0) })

  private static let hosts = JSONCodec<HostsSpec>.object { field in
    try HostsSpec(
      HostInventory(hosts: field("inventory", \.inventory.hosts, .list(host))),
      identities: field("identities", \.identities, .list(.string)),
      sshConfig: field("ssh_config", \.sshConfig, .optional(.string)),
      acceptsNewHostKeys: field("accept_new_host_keys", \.acceptsNewHostKeys, .bool))
  }

  private static let host = JSONCodec<HostEntry>.object { field in
    try HostEntry(
      name: field("name", \.name, .string), ssh: field("ssh", \.ssh, .string),
      address: field("address", \.address, .optional(.string)),
      directory: field("directory", \.directory, .optional(.string)),
      identities: field("identities", \.identities, .list(.string)),
      rabbitmqHome: field("rabbitmq_home", \.rabbitmqHome, .optional(.string)))
  }
}
