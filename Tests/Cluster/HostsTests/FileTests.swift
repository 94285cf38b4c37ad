import Environment
import Hosts
import TestNeeds
import Testing

/// Files on every kind of host.
@Suite(.needs(.processes)) struct FileTests {
  @Test(arguments: everyHost) func directoriesAndFiles(host: any Host) async throws {
    try await withDirectory(on: host) { directory in
      let deep = "\(directory)/a/b/c"
      try await host.makeDirectory(deep, mode: 0o700)
      try await host.makeDirectory(deep, mode: 0o700)
      try await host.write("one", to: "\(deep)/file", mode: 0o644)
      try await host.write("two", to: "\(deep)/file", mode: 0o400)
      try await host.write("three", to: "\(deep)/file", mode: 0o400)
      #expect(try await host.text(of: "\(deep)/file") == "three")
      #expect(try await host.read("\(deep)/file", from: 1, limit: 2) == Array("hr".utf8))
      #expect(try await host.read("\(deep)/file", from: 9, limit: 2) == [])
      #expect(try await host.read("\(deep)/none", from: 0, limit: 2) == nil)
      let modes = try await host.run(
        Command("/usr/bin/stat", ["-c", "%a", deep, "\(deep)/file"]), timeout: .seconds(60))
      #expect(modes.output == "700\n400\n")
      try await host.remove("\(directory)/a")
      try await host.remove("\(directory)/a")
      #expect(try await host.files(at: [directory]).first??.names == [])
    }
  }

  @Test(arguments: everyHost) func whatLiesAtSeveralPaths(host: any Host) async throws {
    try await withDirectory(on: host) { directory in
      try await host.write("data", to: "\(directory)/data", mode: 0o644)
      try await host.write("#!/bin/sh\n", to: "\(directory)/program", mode: 0o755)
      let links = try await host.run(
        Command("/bin/ln", ["-s", "program", "\(directory)/link"]), timeout: .seconds(60))
      #expect(links.succeeded)
      let found = try await host.files(
        at: ["\(directory)/data", "/nowhere", "\(directory)/link", directory])
      #expect(
        found == [
          FileFacts(path: "\(directory)/data", size: 4, isExecutable: false, names: []), nil,
          FileFacts(path: "\(directory)/program", size: 10, isExecutable: true, names: []),
          FileFacts(
            path: directory, size: found.last??.size ?? 0, isExecutable: false,
            names: ["data", "link", "program"]),
        ])
      #expect(try await host.files(at: []) == [])
      // Removing a link leaves what it leads to.
      try await host.remove("\(directory)/link")
      #expect(try await host.size(of: "\(directory)/program") == 10)
    }
  }

  @Test(arguments: everyHost) func fileInPlaceOfADirectoryIsNamed(host: any Host) async throws {
    try await withDirectory(on: host) { directory in
      try await host.write("", to: "\(directory)/file", mode: 0o644)
      let failure = await #expect(throws: SystemFailure.self) {
        try await host.makeDirectory("\(directory)/file", mode: 0o755)
      }
      #expect(failure?.description.contains("/file is a file and not a directory") == true)
      await #expect(throws: SystemFailure.self) {
        try await host.makeDirectory("\(directory)/file/x", mode: 0o755)
      }
      await #expect(throws: SystemFailure.self) {
        try await host.write("", to: "\(directory)/no/file", mode: 0o644)
      }
    }
  }

  @Test(arguments: everyHost) func lastLines(host: any Host) async throws {
    try await withDirectory(on: host) { directory in
      let path = "\(directory)/log"
      try await host.write((0..<5000).map { "line \($0)\n" }.joined(), to: path, mode: 0o644)
      #expect(try await host.lastLines(of: path, count: 2) == ["line 4998", "line 4999"])
      #expect(try await host.lastLines(of: "\(directory)/none") == [])
    }
  }

  @Test(arguments: everyHost) func whatAHostIs(host: any Host) async throws {
    let facts = try await host.facts()
    #expect(facts.kernel.hasPrefix("Linux "))
    #expect(facts.processors > 0)
    #expect(facts.bootID.count == 36)
    #expect(!facts.searchPath.isEmpty && facts.searchPath.allSatisfy { !$0.isEmpty })
  }

  @Test(arguments: everyHost) func namesAreLookedUp(host: any Host) async throws {
    #expect(try await host.address(of: "localhost") == "127.0.0.1")
    #expect(try await host.address(of: "127.1.2.3") == "127.1.2.3")
    #expect(try await host.address(of: "no host has this name") == nil)
  }
}
