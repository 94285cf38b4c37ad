package import CanonicalJSON

/// The JSON Schema (draft 2020-12) of inventories, for editors and other programs.
package enum InventorySchema {
  /// The schema.
  package static let json: JSONValue = [
    "$schema": "https://json-schema.org/draft/2020-12/schema",
    "title": "Inventory",
    "description": "The hosts on which Stoat runs the nodes of a cluster.",
    "type": "object",
    "additionalProperties": false,
    "required": ["hosts"],
    "properties": [
      "hosts": [
        "description": "Nodes are assigned to the hosts in this order.",
        "type": "array", "minItems": 1, "maxItems": .integer(Int64(HostInventory.mostHosts)),
        "items": host,
      ]
    ],
  ]

  /// The text of the schema, as `docs/hosts.schema.json` has it.
  package static var text: String { json.text(pretty: true) }

  private static let host: JSONValue = [
    "type": "object", "additionalProperties": false, "required": ["name", "ssh"],
    "properties": [
      "name": text(HostEntry.namePattern, "The host's name in messages and reports."),
      "ssh": text(
        "^[^@\\s-][^\\s]*$", "SSH destination: user@name:port, or an alias from ~/.ssh/config."),
      "address": text(
        HostEntry.addressPattern,
        "The IPv4 address that the host's nodes listen on (default: the SSH address)."),
      "directory": text(
        HostEntry.pathPattern,
        "The working directory on the host (default: /var/tmp/stoat-UID)."),
      "identities": [
        "description": "Private keys to offer first.", "type": "array",
        "items": ["type": "string"],
      ],
      "rabbitmq-home": text(
        HostEntry.pathPattern, "A generic-unix RabbitMQ directory (default: the system package)."),
    ],
  ]

  private static func text(_ pattern: String, _ description: String) -> JSONValue {
    [
      "description": .string(description), "type": "string", "pattern": .string(pattern),
    ]
  }
}

extension HostInventory {
  /// An inventory to begin with, as `stoat doctor --init-hosts` prints it.
  package static let example = """
    # Hosts for stoat compare --hosts FILE; stoat doctor --hosts FILE checks them.
    hosts:
      - name: a                     # the host's name in messages and reports
        ssh: user@192.0.2.11        # user@name:port, or an alias from ~/.ssh/config
      - name: b
        ssh: user@192.0.2.12
        address: 192.0.2.12         # where its nodes listen (default: the SSH address)
      - name: c
        ssh: user@192.0.2.13:2222
        directory: /var/tmp/stoat   # working directory on the host
        identities: [~/.ssh/id_ed25519]

    """
}
