import NodeCLI

/// The statically linked program that runs relays, agents, disks and broker nodes on any host.
@main struct StoatNode {
  static func main() async { await runNodeCommandLine(processArguments()) }
}
