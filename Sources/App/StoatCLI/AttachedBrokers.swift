import Campaign
import Environment
import Glibc
import Systems

/// Where the user says that brokers are which run already: the text and where it comes from.
///
/// Arguments are for everybody on the machine to see, so that there are two more ways. Nothing of
/// the text is ever in a message: users and passwords are in it, and what is malformed may have
/// them anywhere.
struct AttachedBrokers {
  /// The environment variable; one that is set and empty is not taken for "a cluster of our own".
  static let variable = "STOAT_ATTACH"
  private static let usage = "say where brokers are in one way only"

  private var origin: String
  private var texts: [String]

  /// What the options say, or the environment if they say nothing; nil for a cluster of our own.
  static func find(option: String?, file: String?) throws -> AttachedBrokers? {
    if option != nil, file != nil {
      throw CommandFailure(ExitStatus.usage, "--attach and --attach-file: \(usage)")
    }
    if let option { return AttachedBrokers(origin: "--attach", texts: split(option)) }
    if let file {
      warn(ofReaders: file)
      let words = try Paths.text(of: file).split(whereSeparator: \.isWhitespace)
      return AttachedBrokers(
        origin: "--attach-file \(file)", texts: words.flatMap { split(String($0)) })
    }
    guard let value = getenv(variable) else { return nil }
    return AttachedBrokers(origin: variable, texts: split(String(cString: value)))
  }

  private static func split(_ text: String) -> [String] {
    text.split(separator: ",", omittingEmptySubsequences: false).map(String.init)
  }

  /// A file of passwords that others may read is used all the same, but not in silence.
  private static func warn(ofReaders file: String) {
    var status = stat()
    guard stat(file, &status) == 0, status.st_mode & 0o077 != 0 else { return }
    Terminal.complain("others may read \(file), and passwords are in it: chmod 600 \(file)")
  }

  /// The addresses, of which there is at least one.
  func addresses() throws -> [AttachedAddress] {
    guard !texts.isEmpty, texts != [""] else {
      throw CommandFailure(
        ExitStatus.usage,
        "\(origin) is empty: name a broker, or leave it out for a cluster of Stoat's own")
    }
    return try texts.enumerated().map { place, text in
      do throws(SystemFailure) {
        return try AttachedAddress(parsing: text)
      } catch {
        let which = texts.count == 1 ? "" : " address \(place + 1):"
        throw CommandFailure(ExitStatus.usage, "\(origin):\(which) \(error.description)")
      }
    }
  }
}

/// Takes users and passwords out of what is shown or stored.
enum Passwords {
  /// A text for people in which whatever looks like an address may be malformed: nothing of it is
  /// left.
  static func hidden(in text: String) -> String {
    guard text.contains("://") else { return text }
    var shown = ""
    var word = ""
    func end(_ word: String) -> String { word.contains("://") ? "(an address)" : word }
    for character in text {
      if character.isWhitespace || "'\"\u{60}".contains(character) {
        shown += end(word) + String(character)
        word = ""
      } else {
        word.append(character)
      }
    }
    return shown + end(word)
  }

  /// An argument whose AMQP URIs are well-formed, without the users and passwords in them.
  static func hidden(inArgument argument: String) -> String {
    guard argument.contains("://") else { return argument }
    return argument.split(separator: ",", omittingEmptySubsequences: false).map { uri in
      guard let scheme = uri.firstRange(of: "://"), let at = uri.lastIndex(of: "@"),
        at >= scheme.upperBound
      else { return String(uri) }
      return uri[..<scheme.upperBound] + "USER:PASSWORD" + uri[at...]
    }.joined(separator: ",")
  }
}
