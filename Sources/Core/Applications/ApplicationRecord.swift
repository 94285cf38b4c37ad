package import CanonicalJSON
package import Operations

/// What the recording proxy saw of the programs besides history events: apps/record.json.
package struct ApplicationRecord: Hashable, Sendable, JSONRecord {
  /// One command.
  package struct Program: Hashable, Sendable, JSONRecord {
    package let command: String
    package var published = 0
    package var received = 0
    /// How often it resumed its work after a lost connection, channel or subscription.
    package var recoveries = 0
    package var longestRecovery = Duration.zero

    package init(_ command: String) { self.command = command }

    package static let codec = JSONCodec<Self>.object { field in
      var program = try Self(field("command", \.command, .string))
      program.published = try field("published", \.published, .count)
      program.received = try field("received", \.received, .count)
      program.recoveries = try field("recoveries", \.recoveries, .count)
      program.longestRecovery = try field("longest_recovery_ns", \.longestRecovery, .duration)
      return program
    }
  }

  package static let path = "apps/record.json"

  package var programs: [Program] = []
  /// For each client of the history, its program; Stoat's drain comes after the last.
  package var owners: [Int] = []
  /// The clients that consume with automatic acks.
  package var automaticClients: [UInt32] = []
  /// Those that need no look at the whole history.
  package var findings: [ApplicationFinding] = []

  package init() {}

  package static let codec = JSONCodec<Self>.object(StoredFormat("stoat-application")) { field in
    var record = Self()
    record.programs = try field("programs", \.programs, .list(.record))
    record.owners = try field(
      "client_programs", \.owners, .list(.integer(in: 0...record.programs.count)))
    record.automaticClients = try field("auto_ack_clients", \.automaticClients, .list(.count))
    record.findings = try field("findings", \.findings, .list(.record))
    return record
  }
}

/// How one message was published: an entry of apps/publishes.bin, whose version is the record's.
package struct PublishFacts: Hashable, Sendable {
  package static let path = "apps/publishes.bin"
  /// Three little-endian words: the ID, the digest, and the TTL above eight bits of flags.
  package static let size = 24

  package var message = MessageID.foreign
  /// Of the body, with a key that is not stored, so that no body can be guessed from it.
  package var digest: UInt64 = 0
  /// Whether the channel used confirms or transactions.
  package var awaitsConfirm = false
  /// Whether the message or its queue does not survive a restart.
  package var isTransient = false
  package var passedTransientExchange = false
  /// The message's own TTL in milliseconds.
  package var expiration = UInt32.max

  package init() {}

  package init(_ bytes: ArraySlice<UInt8>) {
    func word(_ index: Int) -> UInt64 {
      bytes.dropFirst(8 * index).prefix(8).reversed().reduce(0) { $0 << 8 | UInt64($1) }
    }
    let flags = word(2)
    (message, digest, expiration) = (
      MessageID(rawValue: word(0)), word(1), UInt32(clamping: flags >> 8)
    )
    (awaitsConfirm, isTransient, passedTransientExchange) = (
      flags & 1 != 0, flags & 2 != 0, flags & 4 != 0
    )
  }

  package func append(to bytes: inout [UInt8]) {
    let flags: UInt64 =
      (awaitsConfirm ? 1 : 0) | (isTransient ? 2 : 0) | (passedTransientExchange ? 4 : 0)
    for word in [message.rawValue, digest, UInt64(expiration) << 8 | flags] {
      withUnsafeBytes(of: word.littleEndian) { bytes.append(contentsOf: $0) }
    }
  }
}
