import Planning
import Program
import CanonicalJSON
import Environment
import Harness
import Hosts
import Judging
import Operations
import Running
import Simulator
import Store
import SystemControl

/// Runs a spec in the simulator and stores it like a run on real nodes, with a merged timeline.
struct SimulatedRunDirectory: Sendable {
  private let spec: RunSpec
  private let directory: RunDirectory

  var path: String { directory.path }

  /// Makes the directory, with the spec and the plan. The spec is adapted to the simulator.
  init(_ spec: RunSpec, under base: String) throws {
    _ = try spec.simulationSettings()
    self.spec = spec
    directory = try RunDirectory.create(
      under: base, name: spec.plan.name, seed: spec.plan.seed,
      unixSeconds: Int(WallClock.unixNanoseconds() / 1_000_000_000))
    try directory.write(Array(spec.json.text(pretty: true).utf8), to: directory.spec)
    try directory.write(Array(spec.plan.canonicalText.utf8), to: directory.plan)
  }

  /// Runs on the calling thread, and writes everything but the results.
  func record(reproduce: String) throws -> RecordedRun {
    let started = WallClock.unixNanoseconds()
    let simulation: JudgedSimulation
    do {
      simulation = try JudgedSimulation(spec)
    } catch {
      throw ClusterRunFailure(cause: error, directory: directory.path, left: [])
    }
    let history = simulation.history
    let writer = try HistoryWriter(path: directory.history, header: history.header)
    for event in history.events { writer.record(event) }
    try writer.close()
    try write(simulation.outcome.nodeLog, history, reproduce: reproduce)

    let machine = HostsAtHand.controller
    let stage = RunStage(
      plan: spec.plan, directory: directory, machine: machine,
      surroundings: Surroundings(of: machine, directory: directory.path))
    var description = description
    description.changes = (try? simulation.outcome.ending.get())?.changes ?? []
    let finished = RecordedStage(
      stage: stage, description: description, watch: SelfWatch(loopLag: .zero), warnings: [])
    let records = RunRecords(directory: directory)
    try records.write(finished.description, stage.surroundings, watch: finished.watch)
    try records.write(history.events)
    // The history has no date, so that equal runs have equal digests.
    return RecordedRun(stages: [finished], reproduce: reproduce, startedAtUnixNanoseconds: started)
  }

  private func write(_ log: [NodeLogLine], _ history: History, reproduce: String) throws {
    let timeline = MergedTimeline(history, log: log, reproduce: reproduce)
    try directory.write(Array(timeline.text.utf8), to: "\(path)/\(MergedTimeline.fileName)")
    for node in spec.plan.nodes {
      let folder = try directory.node(node.description) + "/logs"
      try RunDirectory.makeDirectories(folder)
      let lines = log.filter { $0.node == node }.map {
        "\(MergedTimeline.timestamp($0.at)) \($0.text)\n"
      }
      try directory.write(Array(lines.joined().utf8), to: folder + "/stdout.log")
    }
  }

  private var description: SystemDescription {
    let options = spec.plan.resolvedSimulator
    var settings = options.changed.map { Setting("simulator, \($0.rawValue)", "\(options[$0])") }
    let bugs = spec.system.plantedBugs
    if !bugs.isEmpty {
      settings.append(Setting(EnvironmentSetting.plantedBugs, bugs.joined(separator: ", ")))
    }
    return SystemDescription(name: "simulated", version: "1", settings: settings)
  }
}

extension SelfWatch {
  fileprivate init(loopLag: Duration) {
    self.loopLag = loopLag
  }
}
