import CLinux
package import Environment
import Glibc

/// The machine that this program runs on: its processes, files, sockets and figures.
///
/// Beside what every `Host` does it serves the controller itself: it says how busy the machine is,
/// and answers without waiting where nothing has to be waited for. The methods are in extensions by
/// purpose. None of them needs root; what belongs to other users is left out of the answers.
package struct LocalHost: Host {
  /// Always that of the controller's machine.
  package var name: String { HostName.controller }

  /// The local machine.
  package init() {}

  /// The directories of this program's PATH, in order.
  private var searchPath: [String] {
    guard let value = getenv("PATH") else { return [] }
    return String(cString: value).fields(separatedBy: ":")
  }

  /// Kernel, processors, boot id, this program's PATH, and what the machine's files say besides.
  package func facts() throws(SystemFailure) -> HostFacts {
    var names = utsname()
    guard uname(&names) == 0, let bootID else {
      throw SystemFailure(
        .failed, "cannot read this machine's system information: check that /proc is mounted.")
    }
    let words = [text(of: names.sysname), text(of: names.release), text(of: names.machine)]
    var facts = HostFacts(
      kernel: words.joined(separator: " "),
      processors: Self.processors, bootID: bootID,
      searchPath: searchPath)
    facts.release = MachineText.release(readText("/etc/os-release") ?? "")
    facts.processorModel = MachineText.processorModel(readText("/proc/cpuinfo") ?? "")
    facts.memoryBytes = MachineText.memoryBytes(readText("/proc/meminfo") ?? "")
    return facts
  }

  /// The text in an array of C characters.
  private func text<Characters>(of characters: Characters) -> String {
    withUnsafeBytes(of: characters) { bytes in
      String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
    }
  }
}

extension LocalHost {
  /// The processors that this process may use, which Slurm or taskset can restrict.
  package static var processors: Int {
    let allowed = Int(stoat_allowed_processors())
    return allowed > 0 ? allowed : max(1, sysconf(Int32(_SC_NPROCESSORS_ONLN)))
  }
}
