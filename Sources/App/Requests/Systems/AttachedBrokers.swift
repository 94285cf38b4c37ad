import Program
import Environment
import Glibc
import Harness
import Hosts
import SystemControl
import Systems

/// Where the user says that brokers are which run already: the text and where it comes from.
///
/// Arguments are for everybody on the machine to see, so that there are two more ways. Nothing of
/// the text is ever in a message: users and passwords are in it, and what is malformed may have
/// them anywhere.
package struct AttachedBrokers {
  /// The environment variable; one that is set and empty is not taken for "a cluster of our own".
  package static let variable = "STOAT_ATTACH"
  private static let fileLimit = 1 << 20

  private var origin: String
  private var texts: [String]

  /// What the options say, or the environment if they say nothing; nil for a cluster of our own.
  static func find(option: String?, file: String?, notices: Notices) throws -> AttachedBrokers? {
    if option != nil, file != nil {
      throw CommandFailure.usage("--attach and --attach-file: use only one of them")
    }
    if let option { return AttachedBrokers(origin: "--attach", texts: uris(inArgument: option)) }
    if let file {
      let text: String
      do {
        text = try Paths.text(of: file, limit: fileLimit)
      } catch  where file.containsURI {
        throw CommandFailure.usage("--attach-file takes the path of a file; give URIs to --attach")
      }
      warn(ofReaders: file, notices)
      return AttachedBrokers(origin: "--attach-file \(file)", texts: uris(inFile: text))
    }
    guard let value = getenv(variable) else { return nil }
    return AttachedBrokers(origin: variable, texts: uris(inArgument: String(cString: value)))
  }

  /// URIs between commas or white space, optionally quoted. A word that starts with `#` begins a
  /// comment.
  private static func uris(inFile text: String) -> [String] {
    let words = text.textLines.flatMap { line in
      Array(line.blankSeparatedWords.prefix(while: { !$0.hasBytePrefix("#") }))
    }
    return words.flatMap { $0.unquoted.fields(separatedBy: ",") }.map(\.unquoted)
  }

  /// Like a file, except that on a single line a password may contain spaces.
  static func uris(inArgument text: String) -> [String] {
    if text.contains(byte: "\n") { return uris(inFile: text) }
    return text.fields(separatedBy: ",").flatMap { part -> [String] in
      let words = part.blankSeparatedWords
      return words.allSatisfy(\.containsURI) ? words : [part]
    }
  }

  /// A file of passwords that others may read is used all the same, but not in silence.
  private static func warn(ofReaders file: String, _ notices: Notices) {
    var status = stat()
    guard file != "-", stat(file, &status) == 0, status.st_mode & S_IFMT == S_IFREG,
      status.st_mode & 0o077 != 0
    else { return }
    notices.show(
      "\(file) holds passwords and is accessible to other users: run chmod 600 \(file)")
  }

  /// The addresses, of which there is at least one. Warns of parts that will not do what the user
  /// expects.
  func addresses(notices: Notices) throws -> [AttachedAddress] {
    guard !texts.isEmpty else {
      throw CommandFailure.usage(
        "\(origin) is empty: give an AMQP URI, or omit it to start a new cluster")
    }
    let addresses = try texts.enumerated().map { place, text -> AttachedAddress in
      do throws(SystemFailure) {
        return try AttachedAddress(parsing: text)
      } catch {
        let which = texts.count == 1 ? "" : " address \(place + 1):"
        throw CommandFailure.usage("\(origin):\(which) \(error.description)")
      }
    }
    for name in Set(addresses.flatMap(\.ignoredParameters)).sorted() {
      notices.show("\(origin): the query parameter \(name) is not supported and is ignored")
    }
    if addresses.first?.credentials.virtualHost.isEmpty == true {
      notices.show(
        "\(origin): a trailing slash selects the virtual host with the empty name; for the default "
          + "virtual host write /%2F or remove the slash")
    }
    return addresses
  }
}

extension String {
  var containsURI: Bool { Array(utf8).firstRange(of: Array("://".utf8)) != nil }

  fileprivate var blankSeparatedWords: [String] {
    fields(separatedBy: " ").flatMap { $0.fields(separatedBy: "\t") }
  }

  /// The text between two equal quotation marks at its ends, if it has no others; else itself.
  fileprivate var unquoted: String {
    guard let quote = utf8.first, "'\"".utf8.contains(quote), utf8.last == quote,
      utf8.count(where: { $0 == quote }) == 2
    else { return self }
    return String(decoding: utf8.dropFirst().dropLast(), as: UTF8.self)
  }
}
