package import Environment
package import Hosts

/// What a copied Erlang needs from its host.
package struct LibraryRequirements: Sendable {
  /// The oldest suitable GNU C library, such as `[2, 17]`; empty if the copy has its own.
  private(set) var glibc: [Int] = []
  /// The names of shared libraries.
  var libraries: [String] = []

  mutating func add(symbolVersions: [String]) {
    for version in symbolVersions.compactMap({ $0.removingBytePrefix("GLIBC_") }) {
      let numbers = Self.numbers(in: version)
      if glibc.lexicographicallyPrecedes(numbers) { glibc = numbers }
    }
  }

  /// What the host lacks, as a clause about the Erlang; nil if nothing.
  package func unmet(on host: any Host) async throws(SystemFailure) -> String? {
    if glibc.isEmpty, libraries.isEmpty { return nil }
    let command = Command(
      "/bin/sh", ["-c", "getconf GNU_LIBC_VERSION; ldconfig -p"],
      environment: ["PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL": "C"])
    let result = try await host.run(command, timeout: .seconds(30))
    if result.ending == .timedOut { throw SystemFailure(.timedOut, "ldconfig -p timed out") }
    return unmet(by: result.output)
  }

  /// `listing` is the output of `getconf GNU_LIBC_VERSION` and `ldconfig -p`.
  func unmet(by listing: String) -> String? {
    let lines = listing.textLines
    let own = lines.first?.removingBytePrefix("glibc ")
    if Self.numbers(in: own ?? "").lexicographicallyPrecedes(glibc) {
      let needed = glibc.map(String.init).joined(separator: ".")
      return "needs glibc \(needed) or later, but the host has \(own ?? "another C library")"
    }
    // Without a cache of libraries, only starting a node can tell.
    let present = Set(lines.compactMap { $0.removingBytePrefix("\t")?.cut(atFirst: " ")?.before })
    let missing = present.isEmpty ? [] : libraries.filter { !present.contains($0) }.sorted()
    return missing.isEmpty ? nil : "needs \(missing.joined(separator: ", ")), which the host lacks"
  }

  private static func numbers(in version: String) -> [Int] {
    version.fields(separatedBy: ".").compactMap { Int($0) }
  }
}
