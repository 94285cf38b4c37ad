import Environment
import SSH
import TestSupport
import Testing

@Suite("Destinations")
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

@Suite("The configuration of ssh")
struct ConfigTests {
  private let scratch: ScratchDirectory

  init() throws { scratch = try ScratchDirectory() }

  private func settings(_ text: String, for destination: String) throws -> SSHSettings {
    let file = try scratch.write("config", text)
    let destination = try #require(SSHDestination(destination))
    return try SSHConfig(files: [file], home: "/h").settings(for: destination)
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
      ("host A\n\tPORT\t\"7\" # why", "a", "a:7"),
      ("Match host b,c\n Port 7\nMatch all\n Port 8", "a", "a:8"),
      ("HostName b\nMatch host b originalhost a user u\n Port 7", "u@a", "b:7"),
      ("Match !host a\n Port 7", "a", "a:22"),
      ("Match host b exec true\n Port 7", "a", "a:22"),
      ("Host b\n Match exec true\n ForwardAgent yes", "a", "a:22"),
    ])
  func names(text: String, destination: String, place: String) throws {
    let settings = try settings(text, for: destination)
    #expect("\(settings.hostName):\(settings.port)" == place)
  }

  @Test("Files of keys and known hosts, with tokens, quotes and several values")
  func files() throws {
    let text = """
      Host a
        User other
        IdentityFile ~/.ssh/%r@%h:%p
        IdentityFile "/k/my key"
        IdentitiesOnly yes
        UserKnownHostsFile %d/one /two%%
      IdentityFile /last
      """
    let settings = try settings(text, for: "a")
    #expect(settings.user == "other")
    #expect(settings.identityFiles == ["/h/.ssh/other@a:22", "/k/my key", "/last"])
    #expect(settings.identitiesOnly)
    #expect(settings.knownHostsFiles == ["/h/one", "/two%"])
    #expect(settings.jumps == [])
    let usual = try self.settings("", for: "a")
    #expect(usual.knownHostsFiles == ["/h/.ssh/known_hosts", "/h/.ssh/known_hosts2"])
  }

  @Test("Included files belong to the block that includes them")
  func includes() throws {
    try scratch.write("d1.conf", "Port 1\nHost c\n User x")
    try scratch.write("d2.conf", "Port 2\nUser y")
    let text = "Host a c\n Include d*.conf\nHost b\n Port 3"
    #expect(try settings(text, for: "a").port == 1)
    #expect(try settings(text, for: "a").user == "y")
    #expect(try settings(text, for: "c").user == "x")
    #expect(try settings(text, for: "b").port == 3)
  }

  @Test("Hosts on the way")
  func jumps() throws {
    let text = "Host a\n ProxyJump u@b:7,c\nHost b\n ProxyJump none\nHost *\n ProxyJump d"
    let hops = [SSHDestination(user: "u", host: "b", port: 7), SSHDestination(host: "c")]
    #expect(try settings(text, for: "a").jumps == hops)
    #expect(try settings(text, for: "b").jumps == [])
    #expect(try settings(text, for: "x").jumps == [SSHDestination(host: "d")])
  }

  @Test(
    "What cannot be followed is refused, with its line",
    arguments: [
      ("Host a\n ProxyCommand nc %h %p", "config:2", "ProxyJump"),
      ("Match exec \"test -e /x\"\n HostName b", "config:2", "exec test -e /x"),
      ("Match final\n HostName b", "config:2", "final"),
      ("Port x", "config:1", "no port x"),
      ("HostName %Z", "%Z", "not understood"),
      ("ProxyJump a:b:", "a:b:", "ProxyJump"),
      ("Include config", "config", "include each other"),
      ("User", "config:1", "no value"),
    ])
  func refuses(text: String, place: String, word: String) throws {
    let failure = #expect(throws: SystemFailure.self) { try settings(text, for: "a") }
    #expect(failure?.description.contains(place) == true, "\(String(describing: failure))")
    #expect(failure?.description.contains(word) == true, "\(String(describing: failure))")
  }
}
