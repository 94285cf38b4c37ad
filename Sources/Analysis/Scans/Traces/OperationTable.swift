import Environment
import Operations

/// The operations of a trace as the script of a report reads them: columns of differences, packed.
///
/// Client after client, each column of all its operations after the other: beginnings and lengths
/// in microseconds, fates as bytes, the client of the message plus one (0: no message), its number.
/// All but fates are varints (seven bits a byte, the lowest first); beginnings are differences to
/// the one before, numbers differences with the sign in the lowest bit. The whole is packed as zlib
/// does (RFC 1950) and written in Base64.
package struct OperationTable {
  /// The bytes before they are packed.
  package private(set) var bytes: [UInt8] = []

  package init(_ trace: OperationTrace) {
    for operations in trace.clients {
      var before: Int64 = 0
      for operation in operations {
        let from = max(before, operation.from.nanoseconds / 1_000)
        add(UInt64(from - before))
        before = from
      }
      for operation in operations {
        add(UInt64(max(0, (operation.to - operation.from).nanoseconds / 1_000)))
      }
      bytes += operations.map(\.fate.rawValue)
      for operation in operations {
        add(operation.message.map { UInt64($0.client.rawValue) + 1 } ?? 0)
      }
      var last: Int64 = 0
      for operation in operations {
        guard let number = operation.message.map({ Int64($0.sequence) }) else { continue }
        let step = number - last
        add(UInt64(bitPattern: step << 1 ^ step >> 63))
        last = number
      }
    }
  }

  private mutating func add(_ value: UInt64) {
    var rest = value
    while rest > 0x7F {
      bytes.append(UInt8(truncatingIfNeeded: rest) | 0x80)
      rest >>= 7
    }
    bytes.append(UInt8(rest))
  }
}
