internal import AMQP

/// A user and a password, as SASL mechanisms carry them.
struct Credentials: Hashable, Sendable {
  /// The mechanisms that are understood, separated by spaces as in `connection.start`.
  static let mechanisms: LongString = "PLAIN AMQPLAIN"

  var user: String
  var password: [UInt8]

  /// Reads the response of a mechanism; throws if the mechanism is unknown or it is none of its.
  init(mechanism: String, response: LongString) throws(Refusal) {
    let found: Credentials?
    switch mechanism {
    case "PLAIN": found = Self.plain(response.bytes)
    case "AMQPLAIN": found = Self.amqplain(response.bytes)
    default:
      throw Refusal(
        ReplyCode.commandInvalid, "unknown authentication mechanism '\(mechanism)'")
    }
    guard let found else {
      throw Refusal(ReplyCode.syntaxError, "the response is not one of \(mechanism)")
    }
    self = found
  }

  private init(user: String, password: [UInt8]) {
    self.user = user
    self.password = password
  }

  /// RFC 4616: somebody to act as, which is ignored, the user and the password behind zeros.
  private static func plain(_ response: [UInt8]) -> Credentials? {
    let parts = response.split(separator: 0, maxSplits: 2, omittingEmptySubsequences: false)
    guard parts.count == 3, let user = String(validating: parts[1], as: UTF8.self) else {
      return nil
    }
    return Credentials(user: user, password: Array(parts[2]))
  }

  /// A field table without its length.
  private static func amqplain(_ response: [UInt8]) -> Credentials? {
    var writer = WireWriter()
    writer.longString(response)
    var reader = WireReader(writer.take())
    guard let table = try? reader.table(), let user = table["LOGIN"]?.text,
      case .longString(let password)? = table["PASSWORD"]
    else { return nil }
    return Credentials(user: user, password: password.bytes)
  }
}
