import StoatKit

@main enum Main {
  static func main() async { await Stoat.run() }
}
