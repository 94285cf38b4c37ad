/// By what the poller names what it watches: a kind in the lowest bits, a number above.
enum Token {
  static let wake: UInt64 = 0
  static let stop: UInt64 = 1 << 3
  static let clientPort: UInt64 = 2 << 3
  static let peerPort: UInt64 = 3 << 3
  static let controlPort: UInt64 = 4 << 3

  /// What happened to whom.
  enum Owner {
    case one(UInt64)
    case client(UInt64)
    case peer(UInt64)
    case controller(UInt64)
  }

  static func client(_ number: UInt64) -> UInt64 { number << 3 | 1 }
  static func peer(_ number: UInt64) -> UInt64 { number << 3 | 2 }
  static func controller(_ number: UInt64) -> UInt64 { number << 3 | 3 }

  static func owner(of token: UInt64) -> Owner {
    switch token & 7 {
    case 1: .client(token >> 3)
    case 2: .peer(token >> 3)
    case 3: .controller(token >> 3)
    default: .one(token)
    }
  }
}
