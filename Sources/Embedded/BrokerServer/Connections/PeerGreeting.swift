import Environment

/// What two nodes say to each other first: `stoat-node 3 n1 n2` from n1 to n2.
struct PeerGreeting: Equatable {
  /// Rises with every change of what nodes say to each other.
  static let version = 3
  /// The longest greeting, in bytes.
  static let longest = 1000

  var from: String
  var to: String
}

extension PeerGreeting {
  var bytes: [UInt8] { Array("stoat-node \(Self.version) \(from) \(to)".utf8) }

  /// The greeting in a message; nil if it is none, or one of another version.
  init?(_ bytes: [UInt8]) {
    guard bytes.count <= Self.longest else { return nil }
    let words = String(decoding: bytes, as: UTF8.self).fields(
      separatedBy: " ", omittingEmpty: false)
    guard words.count == 4, words[0] == "stoat-node", words[1] == "\(Self.version)" else {
      return nil
    }
    self.init(from: words[2], to: words[3])
  }
}
