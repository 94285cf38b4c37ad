import Environment
import Hosts

/// A file of trusted keys, in the ALLOWED SIGNERS format of ssh-keygen(1). ssh-keygen interprets
/// its options and patterns.
package struct AllowedSigners: Sendable {
  private static let sizeLimit = 16 << 20

  let path: String
  let text: String
  /// The names and patterns of all lines, in order.
  let principals: [String]

  /// Reads a file, a pipe or standard input. Throws if no line has a name before its key, which
  /// ssh-keygen would report as an untrusted signature.
  package init(path: String) throws {
    let text = try TextInput.read(path, limit: Self.sizeLimit)
    self.path = path
    self.text = text
    principals = text.textLines.flatMap(Self.names(in:))
    guard !principals.isEmpty else {
      throw SystemFailure(
        .failed,
        "\(path) names no signer: each line needs a name and a public key, as in "
          + "`alice ssh-ed25519 AAAA…`")
    }
  }

  private static func names(in line: String) -> [String] {
    let words = line.fields(separatedBy: "\t").flatMap { $0.fields(separatedBy: " ") }
    // A key is its type and then base64, which begins with the length of that type.
    guard words.dropFirst(2).contains(where: { $0.hasBytePrefix("AAAA") }),
      !words[0].hasBytePrefix("#")
    else { return [] }
    guard words[0].hasBytePrefix("\"") else { return words[0].fields(separatedBy: ",") }
    return line.fields(separatedBy: "\"", omittingEmpty: false)[1].fields(separatedBy: ",")
  }
}
