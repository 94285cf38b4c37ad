import Environment
import Glibc
import Hosts
import SSH
import TestNeeds
import TestSupport
import Testing

@Suite("Streams of programs", .needs(.processes))
struct StreamTests {
  /// In bytes; a soak asks for more.
  private static let size =
    (getenv("STOAT_STREAM").flatMap { Int(String(cString: $0)) } ?? 64) << 20

  /// The memory of this process that is in use now, in bytes.
  private var memory: Int {
    let text = LocalHost().readText("/proc/self/statm") ?? ""
    return text.split(separator: " ").dropFirst().first.flatMap { Int($0) }.map { $0 * 4096 } ?? 0
  }

  @Test("A reader that is slow holds up the program, and not this one's memory")
  func backPressure() async throws {
    let server = try await SSHServer()
    let session = try await server.open()
    let process = try await session.start(
      "head -c \(Self.size) /dev/zero; echo done >&2", timeout: .seconds(60))
    // Whoever writes all this before it is read has put it somewhere.
    #expect(await process.read(limit: 1 << 20).count == 1 << 20)
    let before = memory
    await LocalHost().pause(.seconds(2))
    #expect(process.errors == [])
    #expect(memory - before < 8 << 20)
    let rest = Self.size - 1 << 20
    #expect(await process.skim() == rest)
    #expect(memory - before < 16 << 20)
    #expect(await process.ending() == .exited(0))
    #expect(process.errors == Array("done\n".utf8))
    process.close()
    await session.close()
  }

  @Test("Both directions at once, new keys in the middle", arguments: [[], ["RekeyLimit 1M"]])
  func echo(settings: [String]) async throws {
    let server = try await SSHServer(settings: settings)
    let session = try await server.open()
    let process = try await session.start("cat", timeout: .seconds(60))
    var pattern = (0..<(1 << 16)).map { UInt8(truncatingIfNeeded: $0 &* 31 &+ $0 >> 8) }
    while pattern.count < 8 << 20 { pattern += pattern }
    let bytes = pattern
    async let sent = process.feed(bytes)
    let back = await process.read()
    #expect(await sent == bytes.count)
    #expect(back == bytes)
    #expect(await process.ending() == .exited(0))
    await session.close()
  }

  @Test("Only the end of what a program says on its standard error is kept")
  func errors() async throws {
    let server = try await SSHServer()
    let session = try await server.open()
    let result = try await session.run(
      "head -c 3000000 /dev/zero >&2; echo last >&2", timeout: .seconds(60))
    #expect(result.errors.count == 1 << 16)
    #expect(result.errors.suffix(5) == Array("last\n".utf8)[...])
    await session.close()
  }

  @Test("Nothing is left afterwards: no descriptor, no thread, no program")
  func nothingLeft() async throws {
    let server = try await SSHServer()
    // What the first use makes once and for all is not counted.
    await (try await server.open()).close()
    let host = LocalHost()
    func counts() -> [Int] {
      ["fd", "task"].map { host.directoryEntries("/proc/self/\($0)").count }
    }
    _ = await eventually { server.connections().isEmpty }
    let before = counts()
    for _ in 0..<3 {
      let session = try await server.open()
      let process = try await session.start("exec cat", timeout: .seconds(60))
      _ = try await session.run("true", timeout: .seconds(60))
      let dropped = try await session.start("exec cat", timeout: .seconds(60))
      #expect(dropped.descriptor != process.descriptor)
      await session.close()
      #expect(await process.ending() == .lost("the session was closed locally"))
    }
    #expect(await eventually { zip(counts(), before).allSatisfy { $0 <= $1 } }, "\(before)")
    #expect(await eventually { server.connections().isEmpty })
  }
}
