import StoatCLI

@main enum Program {
  static func main() async { await runCommandLine() }
}
