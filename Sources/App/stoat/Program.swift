import StoatKit

@main enum Program {
  static func main() async { await Stoat.run() }
}
