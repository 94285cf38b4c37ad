import Glibc
import Hosts
import TestNeeds
import TestSupport
import Testing

/// `stoat rabbitmq install` with the real curl and apt, against a web server on loopback.
@Suite(.needs(.processes, gate: .extended)) struct DownloadTests: InstallationTesting {
  let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  /// Serves the scratch directory; `body` gets the host and port.
  private func serving(_ body: (String) async throws -> Void) async throws {
    let server = try host.spawn(
      Daemon(
        "/usr/bin/python3", ["-B", ProjectFiles.root + "/Tests/Programs/download_server.py"],
        environment: [:], workingDirectory: scratch.path, output: scratch.file("requests")))
    defer { host.signal(server, SIGKILL) }
    try #require(await eventually { requests.contains("\n") })
    try await body(String(requests.prefix { $0 != "\n" }))
  }

  private var requests: String { host.readText(scratch.file("requests")) ?? "" }

  private func archiveChecksum() async throws -> String {
    try writeErlang("otp", version: "27.3")
    try await writeArchive("a.tar.gz", version: "4.4.0-alpha.1")
    let command = Command("/usr/bin/sha256sum", [scratch.file("a.tar.gz")])
    return String(try await host.run(command, timeout: .seconds(60)).output.prefix(64))
  }

  @Test(arguments: ["a.tar.gz", "a.tar.gz?redirect"])
  func anArchiveInstallsFromAURL(path: String) async throws {
    let checksum = try await archiveChecksum()
    try await serving { address in
      for form in [
        checksum, checksum.uppercased(), "sha256:\(checksum)", "\(checksum)  a.tar.gz\n",
      ] {
        let result = try await install(
          "http://\(address)/\(path)", "--sha256", form, "--erlang", "otp")
        #expect(result.succeeded, "\(result.errors)")
      }
    }
    #expect(leftovers == ["rabbitmq-4.4.0-alpha.1"])
    #expect(host.readText(cache + "/rabbitmq-4.4.0-alpha.1/packages")?.contains(checksum) == true)
  }

  @Test(
    arguments: [
      ("other.tar.gz?", 65, "SHA-256"), ("a.tar.gz?truncate", 69, "could not download all"),
      ("a.tar.gz?truncate&no-length", 65, "truncated"), ("missing.tar.gz?", 69, "404"),
      ("a.tar.gz?oversized", 69, "1 GiB"), ("a.tar.gz?oversized&no-length", 69, "1 GiB"),
    ] as [(String, Int32, String)])
  func aBadDownloadLeavesNothing(path: String, status: Int32, text: String) async throws {
    let checksum = try await archiveChecksum()
    try await writeArchive("other.tar.gz", version: "4.4.0-alpha.2")
    try await serving { address in
      let result = try await install(
        "http://user:SECRET@\(address)/\(path)&token=SECRET", "--sha256", checksum, "--erlang",
        "otp")
      #expect(result.ending == .exited(status) && result.errors.contains(text), "\(result.errors)")
      #expect(!result.errors.contains("SECRET"))
    }
    #expect(leftovers == [])
  }

  @Test func aFileIsVerifiedToo() async throws {
    let checksum = try await archiveChecksum()
    let wrong = try await install("a.tar.gz", "--sha256", String(checksum.reversed()))
    #expect(wrong.ending == .exited(65) && leftovers == [], "\(wrong.errors)")
    #expect(try await install("a.tar.gz", "--sha256", checksum, "--erlang", "otp").succeeded)
  }

  /// Gives apt its own sources and lists, and sends all its requests to the server as a proxy. The
  /// vendor's repository comes first, and differs from Debian's only in its origin.
  private func configureApt(proxy: String) async throws -> [String: String] {
    for (name, origin) in [("vendor/debian", "Vendor"), ("mirror", "Debian")] {
      try write("\(name)/dists/stable/main/binary-amd64/Packages")
      try write(
        "\(name)/dists/stable/Release",
        """
        Origin: \(origin)
        Label: \(origin)
        Suite: stable
        Date: Thu, 01 Jan 2026 00:00:00 UTC
        Components: main
        Architectures: amd64

        """)
    }
    let sources = ["vendor/debian", "mirror"].map {
      "deb [trusted=yes arch=amd64] http://\(proxy)/\($0) stable main\n"
    }
    try write("apt/sources.list", sources.joined())
    for name in ["lists/partial", "apt.conf.d"] {
      try host.makeDirectory(scratch.file("apt/\(name)"))
    }
    let settings = ["Dir::Etc", "Dir::State", "Dir::Cache"].map {
      "\($0) \"\(scratch.file("apt"))\";\n"
    }
    try write("apt/config", settings.joined() + "Acquire::http::Proxy \"http://\(proxy)\";\n")
    let variables = ["APT_CONFIG": scratch.file("apt/config")]
    let update = try await host.run(
      Command("/usr/bin/apt-get", ["update"], environment: variables), timeout: .seconds(60))
    try #require(update.succeeded, "\(update.errors)")
    return variables
  }

  @Test(arguments: [false, true])
  func aReleaseThatDebianRemovedComesFromCondaForge(insistsOnDebian: Bool) async throws {
    try writeMicromamba()
    try writeRabbitMQ("prefix/lib/rabbitmq", version: "4.0.5")
    try await serving { address in
      let result = try await stoat(
        ["rabbitmq", "install", "4.0.5"] + (insistsOnDebian ? ["--from", "debian"] : []),
        with: configureApt(proxy: address))
      #expect(result.ending == .exited(insistsOnDebian ? 69 : 0), "\(result.errors)")
    }
    #expect(requests.contains("/mirror/dists/trixie/"), "\(requests)")
    #expect(!requests.contains("/vendor/debian/dists/trixie/"))
    #expect(leftovers == (insistsOnDebian ? [] : ["rabbitmq-4.0.5"]))
  }

  /// Nobody but Debian can sign a repository that the script accepts, so apt has a stand-in.
  @Test func aVersionThatDebianReplacedComesFromCondaForge() async throws {
    try writeMicromamba()
    try writeRabbitMQ("prefix/lib/rabbitmq", version: "4.0.5")
    try write("bin/apt-get", "#!/bin/sh\necho http://127.0.0.1:1/\n")
    try write("bin/apt-cache", "#!/bin/sh\necho 'Version: 4.0.9-1'\n")
    let result = try await install("4.0.5")
    #expect(result.succeeded && result.errors.contains("4.0.9-1"), "\(result.errors)")
    #expect(try await listed("4.0.5").contains("conda-forge") && leftovers == ["rabbitmq-4.0.5"])
  }
}
