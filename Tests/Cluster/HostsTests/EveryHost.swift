import Agent
import Environment
import Glibc
import Hosts
import TestSupport

/// Every kind of host; the tests of what a `Host` does are done on each of them.
///
/// All of them are this machine, however they are reached: a test may serve what the host calls.
let everyHost: [any Host] = [LocalHost(), agentHost]

/// The folder of the programs that were built with the tests.
let programs = (LocalHost().resolvedPath("/proc/self/exe") ?? "").split(separator: "/")
  .dropLast().reduce("") { "\($0)/\($1)" }

/// A process of the program that is copied to hosts, at the other end of a socket. It ends with the
/// tests, which may keep it waiting: they share two processors with all others.
private let agentHost = AgentHost(
  name: "h1", patience: AgentHost.Patience(allowance: .seconds(200)),
  open: LocalAgent.opener(
    program: "\(programs)/stoat-node", directory: "/tmp/stoat-agents-of-tests-\(getuid())"))

/// A directory on a host, which is there while `body` runs.
func withDirectory(
  on host: any Host, _ body: (_ path: String) async throws -> Void
) async throws {
  let path = "/tmp/stoat-test-\(UInt64.random(in: 0 ... .max))"
  try await host.makeDirectory(path, mode: 0o755)
  do {
    try await body(path)
  } catch {
    try await host.remove(path)
    throw error
  }
  try await host.remove(path)
}

/// Whether `condition` comes to hold within a minute.
func eventually(_ condition: () async throws -> Bool) async throws -> Bool {
  let deadline = ContinuousClock.now + .seconds(60)
  while ContinuousClock.now < deadline {
    if try await condition() { return true }
    try await Task.sleep(for: .milliseconds(10))
  }
  return false
}
