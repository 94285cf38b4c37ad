import Environment
import Glibc
import Hosts
import SSH
import TestNeeds
import TestSupport
import Testing

@Suite("Destinations", .needs(.processes))
struct DestinationTests {
  @Test(
    "What people write is read",
    arguments: [
      ("a", SSHDestination(host: "a")),
      ("u@a", SSHDestination(user: "u", host: "a")),
      ("a:22", SSHDestination(host: "a", port: 22)),
      ("u@x@a:2200", SSHDestination(user: "u@x", host: "a", port: 2200)),
      ("::1", SSHDestination(host: "::1")),
      ("u@[::1]:22", SSHDestination(user: "u", host: "::1", port: 22)),
      ("u@\u{301}a:7", SSHDestination(user: "u", host: "\u{301}a", port: 7)),
      ("[fe80::1]", SSHDestination(host: "fe80::1")),
    ])
  func reads(text: String, destination: SSHDestination) {
    #expect(SSHDestination(text) == destination)
    #expect(SSHDestination(destination.description) == destination)
  }

  @Test(
    "What is no destination is refused",
    arguments: [
      "", "@a", "u@", "a:", "a:0", "a:65536", "a:x", "[::1", "[::1]x", "-oa", "a b", "a\n",
    ])
  func refuses(text: String) {
    #expect(SSHDestination(text) == nil)
  }
}

@Suite("The configuration of ssh", .needs(.processes))
struct ConfigTests {
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  private func settings(
    _ text: String, for destination: String = "a", by reader: ConfigReader
  ) async throws -> SSHSettings {
    let file = try scratch.write("config", text)
    let destination = try #require(SSHDestination(destination))
    return try await reader.config(file, home: scratch.path)
      .settings(for: destination, timeout: .seconds(60))
  }

  private func refusal(_ text: String, by reader: ConfigReader) async throws -> SystemFailure? {
    do {
      _ = try await settings(text, by: reader)
      return nil
    } catch let failure as SystemFailure {
      return failure
    }
  }

  @Test(
    "Names and patterns: the first value wins",
    arguments: [
      ("HostName b", "a", "b:22"),
      ("Host x\n HostName b\nHost a\n HostName c\nHost *\n HostName d", "a", "c:22"),
      ("Host * !a\n HostName b", "a", "a:22"),
      ("Host *.net !x*.net\n HostName %h.org\n Port 7", "b.net", "b.net.org:7"),
      ("Host n?\n Port=7\n Port 8", "n1", "n1:7"),
      ("Port = 7", "a:9", "a:9"),
      ("host a\n\tPORT\t\"7\" # why", "a", "a:7"),
      ("Host x\r\n Port 6\r\nHost a\r\n HostName 'b'\r\n Port 7\r\n", "a", "b:7"),
      ("\u{FEFF}Host x\n Port 6\nHost a\n Port 7", "a", "a:7"),
      ("Match host b,c\n Port 7\nMatch all\n Port 8", "a", "a:8"),
      ("HostName b\nMatch host b originalhost a user u\n Port 7", "u@a", "b:7"),
      ("Match !host a\n Port 7", "a", "a:22"),
      ("Match host b exec true\n Port 7", "a", "a:22"),
      ("Match exec true\n ForwardAgent yes", "a", "a:22"),
      ("Match final\n Port 7\nHost a\n Port 8", "a", "a:8"),
      ("Match final host b\n Port 7\nHost a\n HostName b", "a", "b:7"),
      ("Match canonical\n Port 7", "a", "a:22"),
      ("ProxyCommand none\nProxyCommand true", "a", "a:22"),
    ])
  func names(text: String, destination: String, place: String) async throws {
    for reader in ConfigReader.allCases {
      let settings = try await settings(text, for: destination, by: reader)
      #expect("\(settings.hostName):\(settings.port)" == place, "\(reader)")
    }
  }

  @Test("Paths with tokens, variables, quotes and spaces", arguments: ConfigReader.allCases)
  func files(reader: ConfigReader) async throws {
    let text = """
      Host a
        User other
        HostKeyAlias rack
        IdentityFile ~/.ssh/%r@%h:%p
        IdentityFile "/k/my key"
        IdentityFile '${HOME}/"%k" 100%%'
        IdentityFile /k/%Z
        CertificateFile %d/my\\ cert
        IdentitiesOnly yes
        UserKnownHostsFile "${HOME}/known to %h" /two%%
        GlobalKnownHostsFile '/site/known hosts' ~/global
        RevokedHostKeys ${HOME}/revoked-%h
      IdentityFile /last
      """
    let home = scratch.path
    let settings = try await settings(text, by: reader)
    let keys = ["\(home)/.ssh/other@a:22", "/k/my key", "\(home)/\"rack\" 100%", "/last"]
    #expect(settings.user == "other")
    #expect(settings.identityFiles == keys)
    #expect(settings.certificateFiles == ["\(home)/my cert"])
    #expect(settings.identitiesOnly)
    #expect(settings.knownHostsFiles == ["\(home)/known to a", "/two%"])
    #expect(settings.globalKnownHostsFiles == ["/site/known hosts", "\(home)/global"])
    #expect(settings.revokedHostKeyFiles == ["\(home)/revoked-a"])
  }

  @Test("Defaults", arguments: ConfigReader.allCases)
  func defaults(reader: ConfigReader) async throws {
    let settings = try await settings("", by: reader)
    #expect(settings.identityFiles.isEmpty && settings.revokedHostKeyFiles.isEmpty)
    #expect(settings.identityAgent == nil && settings.jumps.isEmpty)
    #expect(settings.knownHostsFiles.map(\.lastPathName) == ["known_hosts", "known_hosts2"])
    #expect(settings.globalKnownHostsFiles.first == "/etc/ssh/ssh_known_hosts")
  }

  @Test("Includes are in ~/.ssh and belong to their block", arguments: ConfigReader.allCases)
  func includes(reader: ConfigReader) async throws {
    try LocalHost().makeDirectory(scratch.file(".ssh"))
    try scratch.write(".ssh/d1.conf", "Port 1\r\nHost c\r\n User x")
    try scratch.write(".ssh/d2.conf", "Port 2\nUser y")
    try scratch.write("d0.conf", "Port 4")
    let text = "Host a c\n Include d*.conf\nHost b\n Port 3"
    #expect(try await settings(text, by: reader).port == 1)
    #expect(try await settings(text, by: reader).user == "y")
    #expect(try await settings(text, for: "c", by: reader).user == "x")
    #expect(try await settings(text, for: "b", by: reader).port == 3)
  }

  @Test(
    "An Include under Match, as on Red Hat", arguments: ConfigReader.allCases,
    ["final all", "exec true"])
  func conditionalInclude(reader: ConfigReader, criteria: String) async throws {
    let policy = try scratch.write("policy", "Ciphers aes256-ctr\nMACs hmac-sha2-256\n")
    let vendor = try scratch.write(
      "50-vendor.conf", "Match \(criteria)\n\tInclude \(policy)\n\tForwardX11Trusted yes\n")
    let settings = try await settings("Include \(vendor)\nHost a\n Port 7", by: reader)
    #expect(settings.port == 7)
  }

  @Test("Hosts on the way", arguments: ConfigReader.allCases)
  func jumps(reader: ConfigReader) async throws {
    let text = "Host a\n ProxyJump u@b:7,%h.c\nHost b\n ProxyJump none\nHost *\n ProxyJump d"
    let hops = [SSHDestination(user: "u", host: "b", port: 7), SSHDestination(host: "a.c")]
    let last = SSHDestination(host: "d")
    #expect(try await settings(text, by: reader).jumps == hops)
    #expect(try await settings(text, for: "b", by: reader).jumps.isEmpty)
    #expect(try await settings(text, for: "x", by: reader).jumps == [last])
  }

  @Test(
    "What cannot be followed is refused and named",
    arguments: [
      ("Host a\n ProxyCommand nc %h %p", "ProxyCommand"), ("Port x", "/config"),
      ("HostName %Z", "%Z"), ("ProxyJump a:b:", "a:b:"), ("User", "/config"),
      ("\u{FEFF}Port x", "/config"), ("UserKnownHostsFile ${UNSET}/k", "UNSET"),
    ])
  func refuses(text: String, word: String) async throws {
    for reader in ConfigReader.allCases {
      expectRefusal(try await refusal(text, by: reader), mentioning: word)
    }
  }

  @Test("A file that includes itself, and a missing file", arguments: ConfigReader.allCases)
  func unreadable(reader: ConfigReader) async throws {
    let circle = try await refusal("Include \(scratch.file("config"))", by: reader)
    expectRefusal(circle, mentioning: "include")
    let config = reader.config(scratch.file("absent"), home: scratch.path)
    let missing = await #expect(throws: SystemFailure.self) {
      try await config.settings(for: SSHDestination(host: "a"), timeout: .seconds(60))
    }
    expectRefusal(missing, mentioning: scratch.file("absent"))
  }

  @Test("Match exec needs OpenSSH's client")
  func matchExec() async throws {
    let text = "Match exec false\n Port 6\nMatch exec true\n Port 7"
    #expect(try await settings(text, by: .openSSH).port == 7)
    expectRefusal(try await refusal(text, by: .builtIn), mentioning: "config:2", "exec false")
  }

  @Test("ssh -G has a deadline")
  func deadline() async throws {
    let file = try scratch.write("config", "Match exec \"sleep 600\"\n Port 7")
    let config = ConfigReader.openSSH.config(file, home: scratch.path)
    let late = await #expect(throws: SystemFailure.self) {
      try await config.settings(for: SSHDestination(host: "a"), timeout: .milliseconds(300))
    }
    #expect(late?.kind == .timedOut)
  }

  @Test("A host name that begins with a dash is not an option")
  func dash() async throws {
    let config = ConfigReader.openSSH.config(try scratch.write("config", ""), home: scratch.path)
    do throws(SystemFailure) {
      let settings = try await config.settings(
        for: SSHDestination(host: "-p7"), timeout: .seconds(60))
      #expect(settings.hostName == "-p7" && settings.port == 22)
    } catch {
      // Newer clients refuse such a name.
      expectRefusal(error, mentioning: "hostname contains invalid characters")
    }
  }

  @Test("Another vendor's ssh is not asked")
  func otherClient() async throws {
    #expect(symlink("/bin/true", scratch.file("ssh")) == 0)
    let config = SSHConfig(
      file: try scratch.write("config", "Port 7"), environment: ["PATH": scratch.path])
    let settings = try await config.settings(for: SSHDestination(host: "a"), timeout: .seconds(60))
    #expect(settings.port == 7)
  }
}
