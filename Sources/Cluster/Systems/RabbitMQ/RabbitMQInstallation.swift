package import Environment
package import Features
import Harness
package import Hosts
import Operations

/// A RabbitMQ on a host and the Erlang that runs it; found without starting a node.
package struct RabbitMQInstallation: Hashable, Sendable {
  /// `rabbitmq-server`, the script itself and not a wrapper that changes the user.
  package var serverScript: String
  /// RabbitMQ's version, e.g. `3.10.8`.
  package var version: String
  /// Erlang's directory, e.g. `/usr/lib/erlang`.
  package var erlangRoot: String
  /// Erlang's version, e.g. `25.2.3`, or `unknown`.
  package var erlangVersion: String
  /// `erl_call`: one quick question to a node.
  package var erlCall: String
  /// `epmd`: Erlang's port mapper.
  package var epmd: String
  /// The packages that `stoat rabbitmq install` made it from, with their revisions; otherwise
  /// empty.
  package var packages: [String] = []

  package var release: BrokerRelease { BrokerRelease(numbersIn: version) }

  /// A build from Git names itself after the nearest tag, as in `4.2.0+beta.4.1017.g5b09e55`.
  /// That tag can be several series older than the code.
  var isNamedAfterGitTag: Bool { version.hasBytePrefix("\(release)+") }

  /// Why `release` may be wrong, and what to do; nil if nothing suggests that.
  package var versionWarning: String? {
    guard isNamedAfterGitTag else { return nil }
    return "RabbitMQ \(version) took its version from a Git tag, so Stoat treats it as \(release), "
      + "although its code may be much newer. Build it with PROJECT_VERSION set to the release "
      + "that it will become."
  }

  /// Where Debian's and RPM packages put the scripts.
  package static let packagedHome = "/usr/lib/rabbitmq"

  /// Finds RabbitMQ on `host`: in `home`, which is a generic-unix tree, a conda prefix or a
  /// directory made by `stoat rabbitmq install`; without `home`, the distribution's package.
  ///
  /// Erlang is the one in the directory `erlang` beside the tree, or the `erl` that is first in
  /// `searchPath`, by default that of the host's user and the system's directories. Throws
  /// `unavailable` with what to install.
  package static func find(
    home: String?, on host: any Host, packagedHome: String = packagedHome,
    searchPath: [String]? = nil
  ) async throws(SystemFailure) -> RabbitMQInstallation {
    var path = searchPath ?? []
    if searchPath == nil {
      path = try await host.facts().searchPath + ["/usr/local/bin", "/usr/bin", "/bin"]
    }
    return try await InstallationSearch(
      host: host, home: home, packagedHome: packagedHome, searchPath: path
    ).find()
  }

  /// The version of a generic-unix tree, which needs no Erlang.
  package static func version(
    ofTree tree: String, on host: any Host
  ) async throws(SystemFailure) -> String {
    try await InstallationSearch(host: host, home: tree, packagedHome: packagedHome, searchPath: [])
      .version(of: tree)
  }
}

/// A search for a RabbitMQ and its Erlang, in a few questions to the host.
private struct InstallationSearch {
  let host: any Host
  let home: String?
  let packagedHome: String
  let searchPath: [String]

  /// A conda prefix has a wrapper in `bin`, so its `lib/rabbitmq` comes first.
  private var scripts: [String] {
    guard let home else { return ["\(packagedHome)/bin/rabbitmq-server"] }
    let trees = [home, "\(home)/lib/rabbitmq", "\(home)/home"]
    return trees.map { "\($0)/sbin/rabbitmq-server" } + ["\(home)/bin/rabbitmq-server"]
  }

  func find() async throws(SystemFailure) -> RabbitMQInstallation {
    let servers = try await self.programs(at: scripts)
    guard let script = scripts.first(where: { servers[$0] != nil }), let server = servers[script]
    else { throw noServer }
    let parents = script.fields(separatedBy: "/").dropLast(3)
    let above: String? = home == nil ? nil : parents.map { "/\($0)" }.joined()
    let searchPath = (above.map { ["\($0)/erlang/bin"] } ?? []) + searchPath
    let programs = try await programs(at: searchPath.map { "\($0)/erl" })
    // The package's script is a link into a tree of the generic-unix layout.
    let tree = grandparent(of: server)
    let version = try await version(of: tree)
    guard let erl = searchPath.lazy.compactMap({ programs["\($0)/erl"] }).first else {
      throw noErlang
    }
    let erlang = try await Erlang(root: grandparent(of: erl), host: host)
    let packages = above.map { "\($0)/packages" } ?? ""
    return RabbitMQInstallation(
      serverScript: script, version: version, erlangRoot: erlang.root,
      erlangVersion: erlang.version, erlCall: erlang.erlCall, epmd: erlang.epmd,
      packages: try await (host.text(of: packages) ?? "").textLines)
  }

  /// Which of these paths are programs, and where each really lies.
  private func programs(at paths: [String]) async throws(SystemFailure) -> [String: String] {
    let found = try await host.files(at: paths)
    return zip(paths, found).reduce(into: [:]) { programs, file in
      if let facts = file.1, facts.isExecutable { programs[file.0] = facts.path }
    }
  }

  private var noServer: SystemFailure {
    if let home {
      return SystemFailure(
        .unavailable,
        "no RabbitMQ in \(home)\(host.onName): there is no sbin/rabbitmq-server. Name the "
          + "directory of an unpacked rabbitmq-server-generic-unix archive or of a conda prefix, "
          + "or get a version with 'stoat rabbitmq install VERSION'.")
    }
    return SystemFailure(
      .unavailable,
      "RabbitMQ is not installed\(host.onName): there is no \(scripts[0]). Install it with "
        + "'apt-get install rabbitmq-server'; the service need not be running. "
        + "Without root, or for another version, run 'stoat rabbitmq install VERSION' and use "
        + "--rabbitmq VERSION\(host.onName.isEmpty ? "" : ", which Stoat copies to the hosts").")
  }

  private var noErlang: SystemFailure {
    SystemFailure(
      .unavailable,
      "Erlang is not installed\(host.onName): there is no erl in "
        + "\(searchPath.joined(separator: ":")). Install it with 'apt-get install erlang-base' (a "
        + "dependency of rabbitmq-server).")
  }

  func version(of tree: String) async throws(SystemFailure) -> String {
    let plugins = try await host.files(at: ["\(tree)/plugins"])[0]?.names ?? []
    if let plugin = plugins.first(where: { $0.hasPrefix("rabbit-") }) {
      // Before 3.9 plugins are archives.
      let name = plugin.hasSuffix(".ez") ? plugin.dropLast(3) : plugin[...]
      let file = "\(tree)/plugins/\(name)/ebin/rabbit.app"
      let application = try await host.text(of: file) ?? ""
      return quotedText(after: "{vsn,", in: application) ?? String(name.dropFirst("rabbit-".count))
    }
    if let version = tree.lastPathName.removingBytePrefix("rabbitmq_server-") { return version }
    throw SystemFailure(
      .unavailable,
      "\(tree)\(host.onName) is not a RabbitMQ installation: it has no plugins/rabbit-VERSION. "
        + "Reinstall it, or give the directory of an unpacked rabbitmq-server-generic-unix "
        + "archive.")
  }

  /// The text in the first quotation marks after `mark`, which may have white space in it.
  private func quotedText(after mark: String, in text: String) -> String? {
    let packed = String(text.filter { !$0.isWhitespace })
    guard let start = packed.firstRange(of: mark)?.upperBound else { return nil }
    let parts = packed[start...].split(
      separator: "\"", maxSplits: 2, omittingEmptySubsequences: false)
    return parts.count == 3 && parts[0].isEmpty ? String(parts[1]) : nil
  }

  /// The directory above the one in which a program lies.
  private func grandparent(of path: String) -> String {
    let parts = path.fields(separatedBy: "/").dropLast(2)
    return "/" + parts.joined(separator: "/")
  }
}

/// An Erlang on a host.
private struct Erlang {
  let root: String
  /// `unknown` if it does not say.
  let version: String
  let erlCall: String
  let epmd: String

  /// Looks into the directory `root`.
  init(root: String, host: any Host) async throws(SystemFailure) {
    let listed = try await host.files(at: [root, "\(root)/lib", "\(root)/releases"])
    let names = listed.map { $0?.names ?? [] }
    let places =
      ["\(root)/bin"]
      + names[1].filter { $0.hasPrefix("erl_interface-") }.map { "\(root)/lib/\($0)/bin" }
      + names[0].filter { $0.hasPrefix("erts-") }.map { "\(root)/\($0)/bin" }
    let programs = ["erl_call", "epmd"].flatMap { name in places.map { "\($0)/\(name)" } }
    let versions = names[2].reversed().map { "\(root)/releases/\($0)/OTP_VERSION" }
    let paths = programs + versions
    let found = zip(paths, try await host.files(at: paths))

    func program(_ name: String) throws(SystemFailure) -> String {
      for (path, facts) in found where path.hasSuffix("/\(name)") {
        if facts?.isExecutable == true { return path }
      }
      throw SystemFailure(
        .unavailable,
        "the Erlang in \(root)\(host.onName) has no \(name). Install it with 'apt-get install "
          + "erlang-base', or put an Erlang that was built with erl_interface first in PATH.")
    }
    self.root = root
    erlCall = try program("erl_call")
    epmd = try program("epmd")
    var version = "unknown"
    if let path = found.first(where: { versions.contains($0.0) && $0.1 != nil })?.0 {
      version = String((try await host.text(of: path) ?? version).prefix { !$0.isWhitespace })
    }
    self.version = version
  }
}
