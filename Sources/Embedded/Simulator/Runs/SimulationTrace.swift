import Broker
import Digests
import Environment
import Operations

/// What every node was told and when, as one digest: two runs with the same took the same course.
struct SimulationTrace {
  private static let blockSize = 1 << 16
  private var block: [UInt8] = []
  private var before = SHA256Digest.of([])
  /// How many steps there were.
  private(set) var steps = 0

  init() { block.reserveCapacity(Self.blockSize + 64) }

  /// The digest of all steps.
  var digest: SHA256Digest { SHA256Digest.of(before.bytes + block) }

  mutating func note(_ input: NodeInput, of node: NodeID, at now: Instant) {
    steps += 1
    add(UInt64(bitPattern: now.nanoseconds), UInt64(node.rawValue))
    switch input {
    case .clientConnected(let link): add(1, link.number)
    case .clientSent(let link, let bytes): add(2, link.number, bytes)
    case .clientTook(let link, let count):
      add(3, link.number)
      add(UInt64(count))
    case .clientLost(let link): add(4, link.number)
    case .peerConnected(let name): add(5, 0, Array(name.utf8))
    case .peerSent(let name, let bytes): add(6, UInt64(name.utf8.last ?? 0), bytes)
    case .peerLost(let name): add(7, 0, Array(name.utf8))
    case .disk(let event): add(event)
    case .tick: add(9)
    case .control(let number, _): add(10, number.number)
    }
    if block.count >= Self.blockSize {
      before = digest
      block.removeAll(keepingCapacity: true)
    }
  }

  private mutating func add(_ event: JournalEvent) {
    switch event {
    case .synced(let file): add(11, UInt64(file))
    case .noSpace(let file): add(12, UInt64(file))
    case .retry: add(13)
    case .read(let place, let bytes): add(14, UInt64(place.file), bytes)
    case .deleted(let file): add(15, UInt64(file))
    }
  }

  private mutating func add(_ kind: UInt64, _ number: UInt64, _ bytes: [UInt8]) {
    add(kind, number)
    add(UInt64(bytes.withUnsafeBytes { Checksum.of($0) }) << 32 | UInt64(bytes.count))
  }

  private mutating func add(_ kind: UInt64, _ number: UInt64) {
    withUnsafeBytes(of: (kind.littleEndian, number.littleEndian)) { block.append(contentsOf: $0) }
  }

  private mutating func add(_ word: UInt64) {
    withUnsafeBytes(of: word.littleEndian) { block.append(contentsOf: $0) }
  }
}
