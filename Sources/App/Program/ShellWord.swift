/// Quoting for the commands that reports print.
package enum ShellWord {
  /// The argument as one word for a shell.
  package static func quoted(_ argument: String) -> String {
    let plain = argument.unicodeScalars.allSatisfy {
      ("a"..."z").contains($0) || ("A"..."Z").contains($0) || ("0"..."9").contains($0)
        || "-_=.,:/@%+".unicodeScalars.contains($0)
    }
    if plain, !argument.isEmpty { return argument }
    // Reports replace control characters, so those are written as escapes.
    let pieces = argument.unicodeScalars.map { scalar -> String in
      if scalar == "'" { return "'\\''" }
      guard scalar.value < 0x20 || scalar.value == 0x7F else { return String(scalar) }
      return "'$'\\x\(String(scalar.value, radix: 16))''"
    }
    return "'" + pieces.joined() + "'"
  }
}
