import Glibc
import Hosts
import SSH
import TestNeeds
import Testing

@Suite("Questions at a terminal", .needs(.processes))
struct TerminalTests {
  @Test(
    "What is typed is read and not shown",
    arguments: [
      ("secret\n", "secret"), ("sex\u{7F}cret\r", "secret"), ("\n", nil), ("a\u{3}", nil),
    ])
  func answers(typed: String, answer: String?) async throws {
    let terminal = open("/dev/ptmx", O_RDWR | O_NOCTTY)
    defer { close(terminal) }
    // TIOCSPTLCK and TIOCGPTN of <asm/ioctls.h>, which Swift does not see.
    var (lock, number): (Int32, Int32) = (0, 0)
    #expect(ioctl(terminal, 0x4004_5431, &lock) == 0)
    #expect(ioctl(terminal, 0x8004_5430, &number) == 0)
    let path = "/dev/pts/\(number)"
    // Held open, since a terminal that nobody has open hangs up.
    let held = open(path, O_RDWR | O_NOCTTY)
    defer { close(held) }
    let ask = try #require(SSHOptions.question(at: path))
    async let given = onOwnThread { ask("Passphrase for x") }
    // What is typed before the question is thrown away.
    var shown = ""
    while !shown.hasSuffix(": ") { shown += read(terminal) }
    #expect(shown == "Passphrase for x: ")
    _ = typed.withCString { write(terminal, $0, typed.utf8.count) }
    #expect(await given == answer)
    #expect(read(terminal) == "\r\n")
  }

  private func read(_ terminal: Int32) -> String {
    var bytes = [UInt8](repeating: 0, count: 256)
    let count = Glibc.read(terminal, &bytes, bytes.count)
    return String(decoding: bytes.prefix(max(0, count)), as: UTF8.self)
  }

  @Test("Without a terminal there is nobody to ask")
  func nobody() {
    #expect(SSHOptions.question(at: "/dev/null") == nil)
    #expect(SSHOptions.question(at: "/nowhere") == nil)
  }
}
