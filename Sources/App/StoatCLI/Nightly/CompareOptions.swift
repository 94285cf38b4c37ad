import ArgumentParser
import Program
import Environment
import Nightly

extension ParsableCommand {

  /// Parses the arguments of a cell; the error is one line, without the usage text.
  static func ofCell(_ arguments: [String]) throws -> Self {
    do {
      return try parse(arguments)
    } catch {
      let text = message(for: error) + "\n"
      let explained = RefusedValue.explained(text) ?? text
      let line = explained.textLines.first ?? text
      throw CommandFailure.usage(Passwords.hidden(in: line))
    }
  }
}
