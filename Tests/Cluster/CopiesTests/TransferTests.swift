import Copies
import Environment
import Glibc
import Hosts
import TestNeeds
import TestSupport
import Testing

@Suite(.needs(.processes)) struct TransferTests {
  private let scratch: ScratchDirectory
  private let host = LocalHost()
  private let large = String(repeating: "0123456789abcdef", count: 1 << 17)
  private var files = FileSet()
  private var store: String { scratch.file("a store") }
  private var copy: String { store + "/copy" }

  init() throws {
    scratch = try ScratchDirectory()
    try host.makeDirectory(scratch.file("tree/bin"))
    try host.makeDirectory(scratch.file("tree/skipped"))
    try host.write("#!/bin/sh\n", to: scratch.file("tree/bin/program"), mode: 0o755)
    try scratch.write("tree/empty", "")
    try scratch.write("tree/large", large)
    try scratch.write("tree/skipped/file", "no")
    try scratch.write("tree/two\nlines and a space", "abc")
    symlink("bin/program", scratch.file("tree/link"))
    symlink("nowhere", scratch.file("tree/dangling"))
    symlink(".", scratch.file("tree/bin/loop"))
    try files.add(tree: scratch.file("tree"), as: "top") { $0 == "skipped" }
  }

  private func expectIntactCopy() {
    #expect(host.directoryEntries(store) == [".lock", "copy"])
    #expect(
      host.directoryEntries(copy + "/top") == [
        "bin", "empty", "large", "link", "two\nlines and a space",
      ])
    #expect(host.readText(copy + "/top/large", limit: .max) == large)
    #expect(
      host.isExecutable(copy + "/top/link") && host.mode(of: copy + "/top/large") & 0o111 == 0)
  }

  @Test func aCopyIsSentOnce() async throws {
    #expect(try await Transfer.run(files, to: copy) == .missing)
    expectIntactCopy()
    let again = try await Transfer.run(files, to: copy) { _, _ in Issue.record("sent again") }
    #expect(again == .intact)
  }

  @Test(arguments: [
    "printf X | dd of=large bs=1 seek=99999 conv=notrunc", ": > large", "rm empty", "touch extra",
    "chmod -x bin/program", "cd ../..; rm -r copy; touch copy",
  ])
  func aDamagedCopyIsReplaced(damage: String) async throws {
    _ = try await Transfer.run(files, to: copy)
    let command = Command(
      "/bin/sh", ["-ec", damage], environment: ["PATH": "/usr/bin:/bin"],
      workingDirectory: copy + "/top")
    try #require(try await host.run(command, timeout: .seconds(60)).succeeded)
    #expect(try await Transfer.run(files, to: copy) == .damaged)
    expectIntactCopy()
  }

  @Test(arguments: [0, 1 << 20])
  func anInterruptedTransferLeavesNothing(after bytes: Int) async throws {
    let failure = await #expect(throws: SystemFailure.self) {
      try await Transfer.run(files, to: copy) { sent, descriptor in
        if sent >= bytes { shutdown(descriptor, Int32(SHUT_RDWR)) }
      }
    }
    #expect(failure?.kind == .failed)
    #expect(host.directoryEntries(store) == [".lock"])
    #expect(try await Transfer.run(files, to: copy) == .missing)
    expectIntactCopy()
  }

  @Test func whatAKilledReceiverLeftIsRemoved() async throws {
    try host.makeDirectory(store + "/.partial/top")
    try host.write("half", to: store + "/.partial/top/large")
    #expect(try await Transfer.run(files, to: copy) == .missing)
    expectIntactCopy()
  }

  @Test(arguments: [("#!/bin/zz\n", "wrong SHA-256"), ("#!", "changed on the controller")])
  func aFileThatChangesIsNotInstalled(content: String, reason: String) async throws {
    try await host.write(content, to: scratch.file("tree/bin/program"), mode: 0o755)
    let failure = await #expect(throws: SystemFailure.self) {
      try await Transfer.run(files, to: copy)
    }
    #expect(failure?.kind == .unavailable && failure?.description.contains(reason) == true)
    #expect(host.directoryEntries(store) == [".lock"])
  }

  @Test func ofConcurrentSendersOneCopies() async throws {
    let answers = try await withThrowingTaskGroup(of: CopyAnswer.self) { group in
      for _ in 0..<4 { group.addTask { try await Transfer.run(files, to: copy) } }
      return try await group.reduce(into: [CopyAnswer: Int]()) { $0[$1, default: 0] += 1 }
    }
    #expect(answers == [.missing: 1, .intact: 3])
    expectIntactCopy()
  }

  @Test func aPathOutsideTheCopyIsRefused() async throws {
    var escaping = FileSet()
    try escaping.add(file: scratch.file("tree/large"), as: "../outside")
    await #expect(throws: SystemFailure.self) { try await Transfer.run(escaping, to: copy) }
    #expect(host.directoryEntries(store) == [])
  }

  @Test func theDigestIsASHA256OfTheRecords() async throws {
    var single = FileSet()
    try single.add(file: scratch.file("tree/two\nlines and a space"), as: "f")
    let abc = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad"
    let command = Command("/usr/bin/sha256sum", input: "\(abc) 3 - f")
    #expect(try await host.run(command, timeout: .seconds(60)).output.hasPrefix(single.digest))
  }
}
