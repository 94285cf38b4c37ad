import Execution
import Planning
import Harness
import RemoteHosts
import Systems

/// What the scheduler knows about the cells before they run.
struct CellProfiles: Sendable {
  private(set) var needs: [CellID: NightSchedule.Needs] = [:]
  private(set) var estimates: [CellID: Duration] = [:]
  private(set) var plans: [TestPlan] = []

  /// A cell whose job cannot be made has no profile; its first run reports the error.
  init(_ cells: [RunnableCell], runs: [PlannedRun]) {
    let seeds = Dictionary(runs.map { ($0.cell, $0.seed) }, uniquingKeysWith: { first, _ in first })
    var clusters: [RunSpec] = []
    for runnable in cells {
      let id = runnable.cell.id
      guard let seed = seeds[id], let spec = try? runnable.job(seed).spec else { continue }
      var need = NightSchedule.Needs(cluster: nil, resources: Self.resources(of: spec.system))
      if spec.system.isReusable {
        let known = clusters.firstIndex { $0.hasSameCluster(as: spec) }
        need.cluster = known ?? clusters.count
        if known == nil { clusters.append(spec) }
      }
      needs[id] = need
      estimates[id] = RunEstimate.duration(of: spec, bootsCluster: need.cluster == nil)
      plans.append(spec.plan)
    }
  }

  /// A host serves one run at a time, whatever makes the partitions.
  static func resources(of system: SystemSpec) -> [String] {
    var names = system.addresses.map { "broker \($0.host):\($0.port)" }
    for host in system.hosts?.inventory.hosts ?? [] {
      names += ["host \(host.name)", "ssh \(host.ssh)"]
    }
    if let octet = system.netOctet { names.append("octet \(octet)") }
    return names
  }
}
