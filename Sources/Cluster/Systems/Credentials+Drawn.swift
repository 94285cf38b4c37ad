import Harness
package import SystemControl

extension Credentials {
  /// What only a run's own clients know, from the kernel's random numbers.
  package static func drawn() -> Credentials {
    Credentials(user: "stoat-\(word().prefix(8))", password: word())
  }

  /// 32 hexadecimal digits; the letter before them keeps readers from taking them for a number.
  static func word() -> String {
    var generator = SystemRandomNumberGenerator()
    return (0..<2).reduce("s") { word, _ in
      let digits = String(generator.next() as UInt64, radix: 16)
      return word + String(repeating: "0", count: 16 - digits.count) + digits
    }
  }
}
