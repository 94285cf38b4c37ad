import Environment
import Locks

/// What is wanted of a new channel, and where its results go.
final class ChannelOrder: Sendable {
  /// What runs at its other end.
  enum Kind: Sendable {
    /// A command, connected to a descriptor.
    case start(String)
    /// A command that gets these bytes; so much of its output is kept.
    case run(String, input: [UInt8], outputLimit: Int)
    /// A connection from the other host to an address there.
    case forward(String, port: Int)
  }

  let kind: Kind
  /// For opening; for `run`, until the command has ended.
  let limit: StepLimit
  /// Our end of the stream, or why there is none.
  let opened = Once<Result<Int32, SystemFailure>>()
  let ending = Once<SSHEnding>()
  let errors = Lock(Tail())
  let output = Lock((bytes: [UInt8](), isCut: false))

  init(_ kind: Kind, limit: StepLimit) {
    self.kind = kind
    self.limit = limit
  }

  /// Says that nothing will come of it.
  func fail(_ failure: SystemFailure) {
    opened.set(.failure(failure))
    ending.set(.lost(failure.description))
  }
}

/// The last bytes of a stream.
struct Tail: Sendable {
  private static let limit = 1 << 16
  private var kept: [UInt8] = []

  var bytes: [UInt8] { Array(kept.suffix(Self.limit)) }

  /// Keeps up to twice the limit, so that a byte is moved once on average.
  mutating func append(_ bytes: UnsafeRawBufferPointer) {
    kept.append(contentsOf: bytes.suffix(Self.limit))
    if kept.count > 2 * Self.limit { kept.removeFirst(kept.count - Self.limit) }
  }
}
