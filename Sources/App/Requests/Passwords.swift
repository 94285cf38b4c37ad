import Environment

/// Takes users and passwords out of what is shown or stored.
package enum Passwords {
  /// A text for people in which whatever looks like an address may be malformed: nothing of it is
  /// left.
  package static func hidden(in text: String) -> String {
    guard text.containsURI else { return text }
    var shown = ""
    var word = ""
    func end(_ word: String) -> String { word.containsURI ? "(an address)" : word }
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
  package static func hidden(inArgument argument: String) -> String {
    guard argument.containsURI else { return argument }
    return AttachedBrokers.uris(inArgument: argument).map { uri -> String in
      guard let scheme = uri.cut(atFirst: ":")?.before,
        let rest = uri.removingBytePrefix(scheme + "://")
      else { return uri }
      guard let location = rest.cut(atLast: "@")?.after else { return hidden(inQueryOf: uri) }
      return "\(scheme)://USER:PASSWORD@\(hidden(inQueryOf: location))"
    }.joined(separator: ",")
  }

  /// Some clients take a password, such as that of a TLS key, as a query parameter.
  private static func hidden(inQueryOf uri: String) -> String {
    guard let parts = uri.cut(atFirst: "?") else { return uri }
    let parameters = parts.after.fields(separatedBy: "&").map { parameter -> String in
      let name = parameter.cut(atFirst: "=")?.before ?? ""
      let isSecret = ["pass", "secret", "token"].contains { name.lowercased().contains($0) }
      return isSecret ? "\(name)=PASSWORD" : parameter
    }
    return "\(parts.before)?\(parameters.joined(separator: "&"))"
  }
}
