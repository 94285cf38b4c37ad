import Hosts
import TestNeeds
import Testing

@testable import Systems

@Suite(.needs(.processes)) struct PackageRevisionTests {
  @Test(arguments: [
    ("rabbitmq-server: /bin/x\n", "rabbitmq-server"), ("erlang:amd64: /bin/x\n", "erlang:amd64"),
    ("a, b: /bin/x\n", nil), ("diversion by a from: /bin/x\na: /bin/x\n", nil), ("", nil),
    ("a: /bin/y\n", nil),
  ])
  func owner(answer: String, name: String?) {
    #expect(PackageRevision.owner(in: answer, of: "/bin/x") == name)
  }

  @Test func aFileOfNobodyHasNone() async {
    #expect(await PackageRevision.ofFile("/no/such/file", on: LocalHost()) == nil)
  }

  @Test func aFileOfAPackageHasItsRevision() async throws {
    let revision = try #require(
      await PackageRevision.ofFile("/usr/bin/dpkg-query", on: LocalHost()))
    #expect(revision.hasPrefix("dpkg "))
  }
}
