import CanonicalJSON
import Clients
import Environment
import Operations
import RemoteHosts
import Systems

extension SystemSpec {
  var json: JSONValue {
    [
      "broker": .string(broker.rawValue), "client": .string(client.rawValue),
      "hosts": hosts?.json ?? .null, "cuts": .string(cuts.rawValue),
      "net_octet": netOctet.map { .integer(Int64($0)) } ?? .null,
      "keep_data": .bool(keepsData), "keep_remote": .bool(keepsRemoteFiles),
      "rabbitmq": JSONValue(version), "rabbitmq_home": JSONValue(home),
      "upgrade_to": JSONValue(upgradeTo), "khepri": .bool(usesKhepri),
      "planted_bugs": JSONValue(plantedBugs),
      "lose_disk": diskLoser.map { .integer(Int64($0.rawValue)) } ?? .null,
      "attach": JSONValue(addresses.map { $0.uri() }), "attach_ca": JSONValue(tls.authorities),
      "attach_certificate": JSONValue(tls.certificate), "attach_key": JSONValue(tls.key),
      "attach_name": JSONValue(tls.serverName),
    ]
  }

  init(_ reader: JSONReader) throws(JSONError) {
    self.init(try reader.choice("broker", of: Broker.self))
    client = try reader.choice("client")
    hosts = try reader.optional("hosts").map(HostsSpec.init)
    cuts = try reader.choice("cuts")
    netOctet = try reader.optional("net_octet")?.integer()
    keepsData = try reader.bool("keep_data")
    keepsRemoteFiles = try reader.bool("keep_remote")
    version = try reader.optional("rabbitmq")?.string()
    home = try reader.optional("rabbitmq_home")?.string()
    upgradeTo = try reader.optional("upgrade_to")?.string()
    usesKhepri = try reader.bool("khepri")
    plantedBugs = try reader.strings("planted_bugs")
    if let node = try reader.optional("lose_disk") {
      diskLoser = NodeID(try node.integer(in: 1...9))
    }
    for address in try reader.array("attach") {
      guard let parsed = try? AttachedAddress(parsing: address.string()) else {
        throw address.mismatch(expected: "an AMQP URI")
      }
      addresses.append(parsed)
    }
    tls = try TLSSettings(
      authorities: reader.optional("attach_ca")?.string(),
      certificate: reader.optional("attach_certificate")?.string(),
      key: reader.optional("attach_key")?.string(),
      serverName: reader.optional("attach_name")?.string())
  }
}

extension HostsSpec {
  fileprivate var json: JSONValue {
    let entries = inventory.hosts.map { host -> JSONValue in
      [
        "name": .string(host.name), "ssh": .string(host.ssh), "address": JSONValue(host.address),
        "directory": JSONValue(host.directory), "identities": JSONValue(host.identities),
        "rabbitmq_home": JSONValue(host.rabbitmqHome),
      ]
    }
    return [
      "inventory": .array(entries), "identities": JSONValue(identities),
      "ssh_config": JSONValue(sshConfig), "accept_new_host_keys": .bool(acceptsNewHostKeys),
    ]
  }

  fileprivate init(_ reader: JSONReader) throws(JSONError) {
    let entries = try reader.array("inventory").map { (host) throws(JSONError) in
      try HostEntry(
        name: host.string("name"), ssh: host.string("ssh"),
        address: host.optional("address")?.string(),
        directory: host.optional("directory")?.string(), identities: host.strings("identities"),
        rabbitmqHome: host.optional("rabbitmq_home")?.string())
    }
    try self.init(
      HostInventory(hosts: entries), identities: reader.strings("identities"),
      sshConfig: reader.optional("ssh_config")?.string(),
      acceptsNewHostKeys: reader.bool("accept_new_host_keys"))
  }
}

extension JSONValue {
  fileprivate init(_ text: String?) { self = text.map(JSONValue.string) ?? .null }
  fileprivate init(_ texts: [String]) { self = .array(texts.map(JSONValue.string)) }
}

extension JSONReader {
  fileprivate func strings(_ name: String) throws(JSONError) -> [String] {
    try array(name).map { (element) throws(JSONError) in try element.string() }
  }
}
