/// Where a socket listens, as its own host sees it.
package enum SocketPlace: Hashable, Sendable, CustomStringConvertible {
  /// A Unix socket at this path, however long.
  case unix(String)
  /// A port of a numeric IPv4 address.
  case tcp(String, port: Int)

  /// For people: the path, or `127.0.0.1:5672`.
  package var description: String {
    switch self {
    case .unix(let path): path
    case .tcp(let address, let port): "\(address):\(port)"
    }
  }
}

/// By what an answer is seen to be whole.
package enum AnswerEnd: Hashable, Sendable {
  /// The other side hangs up, after it was told that no more requests come.
  case hangUp
  /// It says its length: a number of 32 bits, the highest first, at byte `at`, and `more` bytes
  /// that the number leaves out. What follows is cut off.
  case length(at: Int, more: Int)

  /// How many bytes the whole answer has; nil while that is not known.
  func length(of answer: [UInt8]) -> Int? {
    guard case .length(let place, let more) = self, answer.count >= place + 4 else { return nil }
    return answer[place..<place + 4].reduce(0) { $0 << 8 | Int($1) } + more
  }
}
