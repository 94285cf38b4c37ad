import CanonicalJSON
import Hosts
import TestNeeds
import TestSupport
import Testing

/// Every command, flag and default of a release is still there.
@Suite(.needs(.processes)) struct ReleasedCommandsTests {
  /// The lines of commands.txt for a command of the argument parser's help dump.
  private func lines(of command: JSONReader, under parent: [String] = []) throws -> [String] {
    let path = parent + [try command.string("commandName")]
    var found = [path]
    for argument in try command.optional("arguments")?.array() ?? [] {
      let names = try argument.optional("names")?.array().map { name in
        try (name.string("kind") == "long" ? "--" : "-") + name.string("name")
      }
      var traits = [try argument.string("kind")]
      if try argument.bool("isRepeating") { traits.append("repeating") }
      if try !argument.bool("isOptional") { traits.append("required") }
      if let value = try argument.optional("defaultValue")?.string() {
        traits.append("default=\(value)")
      }
      found += try (names ?? ["<\(argument.string("valueName"))>"]).map { path + [$0] + traits }
    }
    let subcommands = try command.optional("subcommands")?.array() ?? []
    return try found.map { $0.joined(separator: " ") }
      + subcommands.flatMap { try lines(of: $0, under: path) }
  }

  @Test(arguments: ["4bac84a", "135d704f", "8cb222e7", "42de577c", "14fbb79a", "7635f4f4"])
  func noCommandFlagOrDefaultIsGone(release: String) async throws {
    let dump = try await StoatProgram.run(["--experimental-dump-help"]).output
    var current = try lines(
      of: JSONReader(JSONValue(parsing: dump), path: "help").object("command"))
    // `stoat broker` passes its options on to stoat-node, which parses them itself.
    let help = try await StoatProgram.run(["broker", "--help"]).output
    current += help.matches(of: /\n +(--[a-z-]+) [A-Z]/).map { "stoat broker \($0.1) option" }

    let released = try ProjectFiles.text("Tests/Fixtures/\(release)/commands.txt")
      .split(separator: "\n").map(String.init)
    #expect(released.contains("stoat compare --seed option default=1"))
    #expect(Set(released).subtracting(current).sorted() == [])
  }
}
