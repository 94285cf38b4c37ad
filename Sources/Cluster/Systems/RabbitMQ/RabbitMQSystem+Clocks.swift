package import Environment
package import Harness
import Hosts
import Locks
package import Operations
import SystemControl

extension RabbitMQSystem: ClockFaults {
  package func setClock(of node: NodeID, to skew: ClockSkew) async throws(SystemFailure) {
    let (host, file) = (try processes.program(of: node).host, layout.places.clockFile(of: node))
    if let strobe = clocks.withLock({ $0[node]?.strobe.take() }) {
      _ = try await host.end(strobe, grace: .zero)
    }
    if skew != ClockSkew() { clocks.withLock { $0[node]?.wasSkewed = true } }
    try await host.write(FakeClock.text(of: skew.offset), to: file, mode: 0o600)
    guard skew.offsets.count > 1 else { return }
    let strobe = try await processes.startAuxiliary(
      FakeClock.strobe(skew, file: file), as: "the clock strobe of \(node)", on: host)
    clocks.withLock { $0[node, default: FakeClock()].strobe = strobe }
  }

  /// The node compares its wall clock with the kernel's uptime, so a slow answer does not matter.
  package func clockOffset(of node: NodeID) async throws(SystemFailure) -> Duration {
    let expression = """
      {ok, File} = file:open("/proc/uptime", [read, raw]), {ok, Text} = file:read(File, 64),
      Now = os:system_time(millisecond), file:close(File), {Uptime, _} = string:to_float(Text),
      integer_to_binary(Now - round(Uptime * 1000))
      """
    let lines = try await call.lines(
      expression, on: node, asking: "its clock", timeout: .seconds(10))
    guard let milliseconds = Int64(lines.joined()) else {
      throw SystemFailure(.failed, "\(call.title(of: node)) did not report its clock")
    }
    return .milliseconds(milliseconds) - clocks.withLock { $0[node]?.baseline ?? .zero }
  }

  func calibrateClocks() async throws(SystemFailure) {
    for node in nodes {
      // A delay between the two readings only ever adds to the result.
      let baseline = try await min(clockOffset(of: node), clockOffset(of: node))
      clocks.withLock { $0[node] = FakeClock(baseline: baseline) }
    }
  }
}
