import Environment
package import Hosts

/// The package of the distribution that a file came with; its revision may hold patches that the
/// program's own version does not tell.
package enum PackageRevision {
  private static let query = "/usr/bin/dpkg-query"

  /// `rabbitmq-server 3.10.8-1.1+deb12u1`; nil if no package has the file, or nobody can say.
  package static func ofFile(_ path: String, on host: any Host) async -> String? {
    guard let owners = await answer(["--search", path], on: host),
      let name = owner(in: owners, of: path),
      let version = await answer(["--show", "--showformat=${Version}", name], on: host),
      !version.isEmpty, !version.contains(where: \.isWhitespace)
    else { return nil }
    return "\(name) \(version)"
  }

  /// The package in an answer such as `erlang-base:amd64: /usr/lib/erlang/bin/erl`; nil where there
  /// are several, or the file was diverted.
  static func owner(in answer: String, of path: String) -> String? {
    let lines = answer.textLines
    guard lines.count == 1, let end = answer.firstRange(of: ": \(path)")?.lowerBound else {
      return nil
    }
    let name = answer[..<end]
    return name.isEmpty || name.contains(where: { $0.isWhitespace || $0 == "," })
      ? nil : String(name)
  }

  private static func answer(_ arguments: [String], on host: any Host) async -> String? {
    let command = Command(query, arguments, environment: ["LC_ALL": "C"])
    // A host without this program has no packages of the kind.
    guard let result = try? await host.run(command, timeout: .seconds(10)) else { return nil }
    return result.succeeded ? result.output : nil
  }
}
