import Environment
import Hosts
import RemoteHosts
import SSH
import TestSupport

/// Some hosts that are this machine: each has an sshd and a directory of its own.
struct SeveralHosts {
  let servers: [SSHServer]
  private let scratch: ScratchDirectory

  /// With `mount`, options for mount(8), the first host has a file system of its own where runs are
  /// put; only root can make it.
  init(_ count: Int = 3, mount: String? = nil) async throws {
    scratch = try ScratchDirectory()
    var servers: [SSHServer] = []
    for number in 1...count {
      var launcher: [String] = []
      if number == 1, let mount {
        let place = scratch.file("a")
        try LocalHost().makeDirectory(place)
        launcher = [
          "/usr/bin/unshare", "-m", "/bin/sh", "-c",
          "/bin/mount -t tmpfs -o \(mount) tmpfs \(place) && exec \"$0\" \"$@\"",
        ]
      }
      try await servers.append(SSHServer(at: "127.0.0.\(number)", launcher: launcher))
    }
    self.servers = servers
  }

  /// The names of all hosts: a, b, c.
  var names: [String] { servers.indices.map { String(Character(Unicode.Scalar(UInt8(97 + $0)))) } }

  /// The directory for the runs of a host.
  func directory(_ name: String) -> String { scratch.file(name) }

  /// The inventory; `change` is done to each host.
  func inventory(_ change: (inout HostEntry) -> Void = { _ in }) throws -> HostInventory {
    var lines = ["hosts:"]
    for (name, server) in zip(names, servers) {
      var entry = HostEntry(
        name: name, ssh: "\(server.address):\(server.port)", directory: directory(name),
        identities: [server.key])
      change(&entry)
      lines.append(
        "  - {name: \(entry.name), ssh: '\(entry.ssh)', directory: \(entry.directory ?? ""), "
          + "identities: [\(entry.identities.joined(separator: ", "))]}")
    }
    return try HostInventory(yaml: lines.joined(separator: "\n"), file: "hosts.yaml")
  }

  /// How to log in to them, and to nobody else.
  var options: SSHOptions {
    var options = SSHOptions()
    options.config = SSHConfig(file: "/dev/null", home: scratch.path, environment: [:])
    options.knownHostsFiles = servers.map(\.knownHosts)
    options.agentSocket = nil
    return options
  }

  static func program() throws -> NodeProgramFile {
    try NodeProgramFile(path: StoatProgram.path("stoat-node"))
  }

  func reached() async throws -> ReachedHosts {
    try await ReachedHosts(inventory(), options: options, program: Self.program())
  }
}
