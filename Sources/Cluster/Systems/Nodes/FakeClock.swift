package import Environment
import Harness
package import Hosts
import Operations

/// A node's wall clock under libfaketime, which adds the offset in a file at every reading. The
/// monotonic clock and the machine's own clock stay as they are.
package struct FakeClock: Sendable {
  /// The node's wall clock minus its host's uptime, without a fault.
  var baseline = Duration.zero
  /// The process that switches between two offsets.
  var strobe: ProcessIdentity?
  /// If so, the timestamps in the node's log cannot be trusted.
  var wasSkewed = false

  /// The path of libfaketime on a host.
  package static func library(on host: any Host) async throws(SystemFailure) -> String {
    let paths = ["lib/x86_64-linux-gnu", "lib/aarch64-linux-gnu", "lib64", "lib", "local/lib"].map {
      "/usr/\($0)/faketime/libfaketimeMT.so.1"
    }
    if let found = try await host.files(at: paths).compactMap(\.self).first { return found.path }
    throw SystemFailure(
      .unavailable, "clock faults need libfaketime\(host.onName): apt-get install libfaketime")
  }

  static func environment(library: String, file: String) -> [String: String] {
    [
      "LD_PRELOAD": library, "FAKETIME_TIMESTAMP_FILE": file, "FAKETIME_NO_CACHE": "1",
      "FAKETIME_DONT_FAKE_MONOTONIC": "1", "NO_FAKE_STAT": "1",
    ]
  }

  /// libfaketime leaves two files per node, which it names after the process.
  package static func removeSharedMemory(of process: ProcessIdentity, on host: any Host) async {
    for name in ["faketime_shm_", "sem.faketime_sem_"] {
      try? await host.remove("/dev/shm/\(name)\(process.pid)")
    }
  }

  /// All offsets have the same length, so that one can overwrite another in place.
  static func text(of offset: Duration) -> String {
    let milliseconds = abs(offset.nanoseconds / 1_000_000)
    let digits = String(1_000_000_000_000_000 + milliseconds).dropFirst()
    return (offset < .zero ? "-" : "+") + digits.dropLast(3) + "." + digits.suffix(3)
  }

  static func strobe(_ skew: ClockSkew, file: String) -> Daemon {
    let script = """
      while :; do
        for offset in "$2" "$3"; do printf %s "$offset" 1<>"$1" && sleep "$4" || exit; done
      done
      """
    return Daemon(
      "/bin/sh",
      ["-c", script, "sh", file] + skew.offsets.reversed().map(text(of:)) + [
        "\(skew.period / .seconds(1))"
      ],
      environment: ["PATH": "/usr/bin:/bin"], workingDirectory: "/", output: "/dev/null")
  }
}

extension NodeLayout {
  func clockFile(of node: NodeID) -> String { configDirectory(of: node) + "/faketime" }
}
