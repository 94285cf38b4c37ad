import ArgumentParser
import Campaign
import CanonicalJSON
import Environment
import Nightly

extension ParsableCommand {
  /// The options that the parser declares, so that a new one can be an axis without further work.
  static func matrixOptions() throws -> [MatrixOption] {
    let help = try JSONReader(JSONValue(parsing: _dumpHelp()), path: "help")
    var found: [MatrixOption] = []
    for argument in try help.object("command").array("arguments") {
      let name = try argument.object("preferredName").string("name")
      if name == "help" || name == "version" { continue }
      var form = MatrixOption.Form.single
      if try argument.bool("isRepeating") { form = .repeatable }
      if try argument.string("kind") == "flag" { form = .flag }
      let completions = try argument.optional("completionKind")?.members() ?? []
      let isPath = completions.contains { $0.name == "file" || $0.name == "directory" }
      found.append(MatrixOption(name, form, isPath: isPath))
    }
    return found
  }

  /// Parses the arguments of a cell; the error is one line, without the usage text.
  static func ofCell(_ arguments: [String]) throws -> Self {
    do {
      return try parse(arguments)
    } catch {
      let text = message(for: error) + "\n"
      let explained = RefusedValue.explained(text) ?? text
      let line = explained.textLines.first ?? text
      throw CommandFailure(ExitStatus.usage, Passwords.hidden(in: line))
    }
  }
}
