import Environment
import Harness
import Hosts
import Judging
import Store
import SystemControl

/// On which machine a run took place, and which Stoat made it.
package struct Surroundings: Hashable, Sendable {
  /// What is known of the program.
  var program: [Setting]
  /// What is known of the machine.
  var machine: [Setting]

  /// Looks at this program and at the machine that it runs on; the files of the run are in
  /// `directory`. It may read the whole program, so it belongs on a thread that may wait.
  init(of host: LocalHost, directory: String) {
    program = Self.program(
      at: host.resolvedPath("/proc/self/exe"), digest: ProgramDigest.own, host)
    machine = Self.machine(host, directory)
  }

  /// Both as the reports list them.
  var settings: [EnvironmentSetting] {
    program.map { EnvironmentSetting("Stoat, \($0.name)", $0.value) }
      + machine.map { EnvironmentSetting("machine of Stoat, \($0.name)", $0.value) }
  }

  /// The version, the digest of the file that runs, and the commit that it was built from: only if
  /// the note that `make` or scripts/install leaves is about this very file.
  static func program(at path: String?, digest: String?, _ host: LocalHost) -> [Setting] {
    var settings = [Setting("version", stoatVersion)]
    guard let path, let digest else { return settings }
    let folder = path.fields(separatedBy: "/").dropLast(2).map { "/\($0)" }.joined()
    let note =
      host.readText(path + ".commit") ?? host.readText(folder + "/share/stoat/commit") ?? ""
    let words = note.split(maxSplits: 1, whereSeparator: \.isWhitespace)
    if words.count == 2, words[0] == digest {
      settings.append(Setting("commit", words[1].textLines.joined(separator: " ")))
    }
    return settings + [Setting("program", "sha256:\(digest)")]
  }

  private static func machine(_ host: LocalHost, _ directory: String) -> [Setting] {
    var settings: [Setting] = []
    do throws(SystemFailure) {
      let facts = try host.facts()
      let model = facts.processorModel.map { " (\($0))" } ?? ""
      if let release = facts.release { settings.append(Setting("system", release)) }
      settings.append(Setting("kernel", facts.kernel))
      settings.append(Setting("processors", "\(facts.processors)\(model)"))
      if let bytes = facts.memoryBytes { settings.append(Setting("memory", words(bytes: bytes))) }
    } catch {
      settings.append(Setting("kernel", "unknown: \(error.description)"))
    }
    if let type = host.fileSystem(of: directory) {
      settings.append(Setting("file system of the run", type))
    }
    return settings
  }

  private static func words(bytes: Int) -> String {
    let tenths = bytes / (1 << 30) * 10 + bytes % (1 << 30) * 10 / (1 << 30)
    return "\(tenths / 10).\(tenths % 10) GiB"
  }
}
