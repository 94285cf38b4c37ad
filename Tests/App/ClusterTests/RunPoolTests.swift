import SystemControl
import Systems
import AMQP
import EmbeddedCluster
package import Environment
import Evidence
import Execution
import Glibc
package import Harness
import Hosts
import Judging
import Locks
import Operations
import Planning
import Program
import Scenarios
import Sockets
import TestNeeds
import TestSupport
import Testing

/// Timeouts, reuse and replacement of clusters, on the embedded broker.
@Suite(.needs(.processes)) struct RunPoolTests {
  private let scratch: ScratchDirectory

  init() throws {
    signal(SIGPIPE, SIG_IGN)
    scratch = try ScratchDirectory()
  }

  private func request(seed: UInt64, load: Duration = .seconds(4)) throws -> RunRequest {
    var options = try PlanOptions(ScenarioLibrary.none)
    (options.seed, options.kinds, options.load) = (seed, [.quorum], load)
    return RunRequest(RunSpec(plan: options.plan(), system: SystemSpec(.embedded)), reproduce: "")
  }

  private func pool(sharing: Bool) -> RunPool {
    var reuse = ClusterReuse.whileHealthy
    reuse.serves = { _ in sharing }
    return RunPool(runsDirectory: scratch.path, reuse: reuse)
  }

  /// The processes whose arguments name this directory of the test.
  private func processes(in directory: String) -> [Int32] {
    LocalHost().directoryEntries("/proc").compactMap { Int32($0) }.filter {
      LocalHost().readText("/proc/\($0)/cmdline", limit: 65_536)?.contains(directory) == true
    }
  }

  @Test(arguments: [false, true])
  func aRunThatTimesOutLeavesNothingAndTheNextOneWorks(sharing: Bool) async throws {
    let pool = pool(sharing: sharing)
    let directory = Lock("")
    let endless = try request(seed: 1, load: .seconds(3_600))
    await #expect(throws: RunTimeout.self) {
      try await pool.workers[0].run(endless, timeout: .seconds(3)) { path in
        directory.withLock { $0 = path }
      }
    }
    let path = directory.withLock { $0 }
    #expect(Paths.isFile(path + "/spec.json") && !Paths.isFile(path + "/results.json"))
    #expect(processes(in: scratch.path) == [])
    let next = try? await pool.workers[0].run(request(seed: 2))
    #expect(await pool.stop() == [])
    #expect(next?.result.verdict == .valid)
  }

  @Test func aHealthyClusterIsReusedAndABrokenOneReplaced() async throws {
    let pool = pool(sharing: true)
    var clusters: [String?] = []
    for seed in UInt64(1)...3 {
      let result = try? await pool.workers[0].run(request(seed: seed)).result
      #expect(result?.verdict == .valid)
      clusters.append(result?.clusterDirectory)
      guard seed == 2, let cluster = result?.clusterDirectory else { continue }
      #expect(processes(in: cluster + "/nodes/n2").map { kill($0, SIGKILL) } == [0])
    }
    #expect(await pool.stop() == [])
    #expect(clusters[0] == clusters[1] && clusters[1] != clusters[2])
    #expect(processes(in: scratch.path) == [])
  }

  @Test func aWorkerWithoutARunIsAskedAgain() async {
    let pool = RunPool(size: 3, runsDirectory: scratch.path)
    var (available, finished) = (1, [Int]())
    await pool.run { worker -> (@Sendable () async -> Int)? in
      guard available > 0 else { return nil }
      available -= 1
      return { worker.index }
    } finish: { index in
      if finished.isEmpty { available = 3 }
      finished.append(index)
    }
    #expect(finished.sorted() == [0, 0, 1, 2])
  }
}

// The product boots a new embedded cluster for every run, because that takes under a second.
extension EmbeddedSystem: QueueRemoval {
  package func remove(_ queues: [QueuePlan]) async throws(SystemFailure) {
    var login = SessionConfiguration()
    (login.user, login.password) = (credentials.user, credentials.password)
    do {
      // Each node answers once it has applied the deletion.
      for place in nodes.map({ endpoint(of: $0) }) {
        let client = WireClient(try #require(TCPEndpoint("\(place.host):\(place.port)")), login)
        for queue in queues { _ = try await client.perform(.delete(queue: queue.name)) }
      }
    } catch {
      throw SystemFailure(.failed, "\(error)")
    }
  }
}
