import Configurations
import Environment
import Hosts
import Program
import Store

/// Reads one of the files that describe a RabbitMQ installation.
enum ConfigurationFile {
  private static let terraformSuffixes = [".tf", ".tf.json", ".tfvars", ".tfstate", ".hcl"]
  private static let terraformBlocks = [
    "resource \"", "provider \"", "module \"", "variable \"", "terraform {",
  ]

  /// The file may be compressed with gzip; `limit` applies to its content.
  static func read(_ path: String, limit: Int) throws -> NamedText {
    let text = try unpacked(path, limit: limit) ?? Paths.text(of: path, limit: limit)
    let file = NamedText(name: TextInput.name(of: path), text: text)
    guard isTerraform(file) else { return file }
    throw CommandFailure(
      ExitStatus.corrupt,
      "\(file.name): Stoat does not read Terraform files. Export what they have created with "
        + "rabbitmqctl export_definitions definitions.json, or read it with stoat assess "
        + "--management URL")
  }

  /// Nil unless it is a regular file in gzip format.
  private static func unpacked(_ path: String, limit: Int) throws -> String? {
    var bytes: [UInt8] = []
    guard path != TextInput.standardInput, Paths.isFile(path),
      (try? OpenFile.reading(path).read(at: 0, count: 2, into: &bytes)) != nil,
      bytes == [0x1F, 0x8B]
    else { return nil }
    let file = try PlainFile.open(path, limit: limit)
    try file.read(at: 0, count: file.length, into: &bytes)
    do throws(UserTextError) {
      return try UserText.decode(bytes)
    } catch {
      throw CommandFailure(ExitStatus.corrupt, "\(path): \(error)")
    }
  }

  private static func isTerraform(_ file: NamedText) -> Bool {
    let start = String(decoding: file.text.utf8.prefix(1 << 14), as: UTF8.self)
    return terraformSuffixes.contains(where: file.name.hasSuffix)
      || start.textLines.contains { line in
        terraformBlocks.contains(where: line.hasBytePrefix)
          || line.trimmingSpace.hasBytePrefix("\"terraform_version\":")
      }
  }
}
