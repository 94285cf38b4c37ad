import Copies
import Environment
import Hosts
import Systems
import TestNeeds
import TestSupport
import Testing

@testable import Installation

@Suite(.needs(.processes)) struct RabbitMQImageTests {
  /// 4.0.5 from Debian has absolute paths to its libraries, and usually its own C library.
  @Test(arguments: [TestedRabbitMQ.home, TestedRabbitMQ.home(of: "4.0.5")] as [String?])
  func aCopyLoadsNothingFromTheOriginal(home: String?) async throws {
    let (host, scratch) = (LocalHost(), try ScratchDirectory())
    defer { withExtendedLifetime(scratch) {} }
    let original = try await RabbitMQInstallation.find(home: home, on: host)
    let image = try await RabbitMQImage.of(original)
    #expect(try await image.requirements.unmet(on: host) == nil)
    let directory = try #require(host.resolvedPath(scratch.path)) + "/" + image.name
    #expect(try await Transfer.run(image.files(in: directory), to: directory) == .missing)

    var found = try await RabbitMQInstallation.find(
      home: directory + "/rabbitmq", on: host, searchPath: [])
    let expected = image.installation(in: directory)
    found.packages = expected.packages
    #expect(found == expected)
    #expect(expected.packages.contains { $0.hasPrefix("rabbitmq-server \(original.version)") })

    let program = """
      <<_:256>> = crypto:hash(sha256, ""), io:put_chars(code:root_dir() ++ "\\n"),
      {ok, Maps} = file:read_file("/proc/self/maps"), io:put_chars(Maps), halt().
      """
    let erl = Command(
      found.erlangRoot + "/bin/erl", ["-noshell", "-eval", program],
      environment: ["PATH": "/usr/bin:/bin", "HOME": scratch.path], workingDirectory: scratch.path)
    let result = try await host.run(erl, timeout: .seconds(120))
    #expect(result.output.textLines.first == found.erlangRoot, "\(result.errors)\(result.output)")
    #expect(result.output.contains("libcrypto"))
    #expect(!result.output.contains(" " + original.erlangRoot))
    #expect(!result.output.contains(TestedRabbitMQ.cache + "/stoat/"))
  }

  @Test(
    arguments: [
      ("glibc 2.34\n\tlibz.so.1 (libc6,x86-64) => /lib/libz.so.1", nil),
      ("glibc 2.100\n", nil),
      ("glibc 2.4\n", "glibc 2.34 or later, but the host has 2.4"),
      ("", "another C library"),
      ("glibc 3.0\n\tlibc.so.6 (libc6,x86-64) => /lib/libc.so.6", "libz.so.1"),
    ] as [(String, String?)])
  func aHostNeedsTheNewestVersionAndEveryLibrary(listing: String, lack: String?) {
    var requirements = LibraryRequirements()
    requirements.add(symbolVersions: [
      "GLIBC_2.2.5", "GLIBC_2.34", "GLIBC_2.7", "GLIBC_PRIVATE", "GLIBCXX_3.4.30",
    ])
    requirements.libraries = ["libz.so.1"]
    let unmet = requirements.unmet(by: listing)
    #expect(lack.map { unmet?.contains($0) == true } ?? (unmet == nil), "\(unmet ?? "")")
  }

  @Test(arguments: [0, 5, 6, 64, 200, 1000, 4096])
  func aTruncatedProgramIsReadWithoutACrash(size: Int) async throws {
    let scratch = try ScratchDirectory()
    defer { withExtendedLifetime(scratch) {} }
    let bytes = try #require(LocalHost().read("/bin/sh", from: 0, limit: size))
    try await LocalHost().write(FilePiece(path: scratch.file("sh"), bytes: bytes, mode: 0o755))
    #expect(ELFFile(at: scratch.file("sh"))?.libraries ?? [] == [])
    #expect(ELFFile(at: "/bin/sh")?.libraries.contains("libc.so.6") == true)
  }
}
