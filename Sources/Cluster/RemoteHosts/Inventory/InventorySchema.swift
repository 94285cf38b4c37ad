package import CanonicalJSON

/// The JSON Schema (draft 2020-12) of inventories, for editors and other programs.
package enum InventorySchema {
  /// The schema.
  package static let json: JSONValue = [
    "$schema": "https://json-schema.org/draft/2020-12/schema",
    "title": "Inventory",
    "description": "The hosts over which Stoat spreads the nodes of a cluster.",
    "type": "object",
    "additionalProperties": false,
    "required": ["hosts"],
    "properties": [
      "hosts": [
        "description": "In this order the nodes are spread over them.",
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
      "name": text(HostEntry.namePattern, "What messages and reports call it."),
      "ssh": text(
        "^[^@\\s-][^\\s]*$", "Where its sshd is: user@name:port, or a name of ~/.ssh/config."),
      "address": text(
        HostEntry.addressPattern,
        "The IPv4 address at which its nodes listen; without it that of its sshd."),
      "directory": text(
        HostEntry.pathPattern,
        "Under it lies whatever a run puts on the host; without it a directory in /var/tmp."),
      "identities": [
        "description": "Private keys to offer first.", "type": "array",
        "items": ["type": "string"],
      ],
      "rabbitmq-home": text(
        HostEntry.pathPattern, "A RabbitMQ of the generic-unix kind there, instead of a package."),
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
    # Hosts for stoat compare --hosts FILE; stoat doctor --hosts FILE says what they lack.
    hosts:
      - name: a                     # what messages and reports call it
        ssh: user@192.0.2.11        # user@name:port, or a name of ~/.ssh/config
      - name: b
        ssh: user@192.0.2.12
        address: 192.0.2.12         # where its nodes listen; without it where its sshd is
      - name: c
        ssh: user@192.0.2.13:2222
        directory: /var/tmp/stoat   # whatever a run puts on the host lies under it
        identities: [~/.ssh/id_ed25519]

    """
}
