import CanonicalJSON
import Foundation
import TestSupport
import TestNeeds
import Testing
import YAMLDocuments

@testable import RemoteHosts

@Suite(.needs(.processes)) struct InventoryReadingTests {
  private func read(_ yaml: String) throws(DocumentError) -> HostInventory {
    try HostInventory(yaml: yaml, file: "hosts.yaml")
  }

  private func problem(_ yaml: String) -> String? {
    do throws(DocumentError) {
      _ = try read(yaml)
      return nil
    } catch {
      return error.description
    }
  }

  @Test func aHostIsNameAddressAndDirectory() throws {
    let inventory = try read(
      """
      hosts:
        - {name: a, ssh: me@192.0.2.1:2222, address: 192.0.2.7, directory: /srv/stoat}
        - {name: b, ssh: alias, identities: [~/.ssh/one, /two], rabbitmq-home: /opt/rabbitmq}
      """)
    #expect(
      inventory.hosts == [
        HostEntry(
          name: "a", ssh: "me@192.0.2.1:2222", address: "192.0.2.7", directory: "/srv/stoat"),
        HostEntry(
          name: "b", ssh: "alias", identities: ["~/.ssh/one", "/two"],
          rabbitmqHome: "/opt/rabbitmq"),
      ])
  }

  @Test func theExampleCanBeRead() throws {
    #expect(try read(HostInventory.example).hosts.map(\.name) == ["a", "b", "c"])
  }

  @Test(arguments: [
    ("hosts: []", "hosts.yaml:1: inventory.hosts: found a list of 0, expected 1 to 28 hosts"),
    (
      "hosts:\n  - {name: a, ssh: x}\n  - {name: a, ssh: y}",
      "hosts.yaml:3: inventory.hosts[1].name: found the duplicate name a, expected each host "
        + "once"
    ),
    (
      "hosts:\n  - {name: a, ssh: u@x}\n  - {name: b, ssh: 'v@x:22'}",
      "hosts.yaml:3: inventory.hosts[1].ssh: found v@x:22, which is also the SSH destination of a, "
        + "expected each host once"
    ),
    (
      "hosts:\n  - {name: a, ssh: x, address: localhost}",
      "hosts.yaml:2: inventory.hosts[0].address: found \"localhost\", expected a numeric IPv4 "
        + "address"
    ),
    (
      "hosts:\n  - {name: a, ssh: 'x:0'}",
      "hosts.yaml:2: inventory.hosts[0].ssh: found \"x:0\", expected user@name:port, or a host "
        + "alias from ~/.ssh/config"
    ),
  ])
  func whatIsWrongIsSaidWithItsLine(yaml: String, message: String) {
    #expect(problem(yaml) == message)
  }

  @Test(arguments: [
    "{}", "hosts: 1", "hosts: [1]", "hosts: [{name: a}]", "hosts: [{ssh: a}]",
    "hosts: [{name: a b, ssh: x}]", "hosts: [{name: a, ssh: x, port: 1}]",
    "hosts: [{name: a, ssh: x, address: 1.2.3}]", "hosts: [{name: a, ssh: x, address: 1.2.3.256}]",
    "hosts: [{name: a, ssh: x, address: 1.2.3.4.}]",
    "hosts: [{name: a, ssh: x, directory: stoat}]",
    "hosts: [{name: a, ssh: x, directory: '/a b'}]", "hosts: [{name: a, ssh: -oProxyCommand=x}]",
    "hosts: [{name: a, ssh: x, identities: key}]", "hosts: [{name: '', ssh: x}]",
  ])
  func theSchemaRefusesWhatTheReaderRefuses(yaml: String) throws {
    let value = try YAMLDocument(yaml, file: "x", root: "inventory").value
    #expect(try !SchemaValidator(root: InventorySchema.json).accepts(value))
    #expect(problem(yaml) != nil)
  }

  @Test func theSchemaAcceptsTheExample() throws {
    let value = try YAMLDocument(HostInventory.example, file: "x", root: "inventory").value
    #expect(try SchemaValidator(root: InventorySchema.json).accepts(value))
  }

  @Test func theFileIsWhatTheProgramPrints() throws {
    let file = try ProjectFiles.text("docs/hosts.schema.json")
    #expect(file == InventorySchema.text)
  }

  @Test func hostsOfACommandLineAreCalledByTheirNames() throws {
    let inventory = try HostInventory(
      destinations: "me@alpha, 127.0.0.1:2201,127.0.0.1:2202", identities: ["key"])
    #expect(inventory.hosts.map(\.name) == ["alpha", "127.0.0.1-2201", "127.0.0.1-2202"])
    #expect(inventory.hosts.map(\.ssh) == ["me@alpha", "127.0.0.1:2201", "127.0.0.1:2202"])
    #expect(inventory.hosts.allSatisfy { $0.identities == ["key"] })
  }

  @Test(arguments: ["", "a,,b", "a,a", "me@a,you@a:22", "a:99999", "a b", "-x", "@a", "a:x"])
  func whatNamesNoHostIsRefused(destinations: String) {
    #expect(throws: InventoryError.self) {
      try HostInventory(destinations: destinations, identities: [])
    }
  }
}
