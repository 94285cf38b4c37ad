import CanonicalJSON
import HistoryFormats
import Hosts
import Environment
import Harness
import Judging
import Operations
import Store
import SystemControl

/// Writes what a run's directory holds beside plan and history: environment.json, faults.jsonl.
struct RunRecords: Sendable {
  var directory: RunDirectory
  /// The version of both files, in environment.json and on each line of faults.jsonl; a file
  /// without it is of version 1.
  private static let version: JSONValue = 1

  /// Writes environment.json: the system, the program, its machine, and how the harness watched
  /// itself.
  func write(
    _ description: SystemDescription, _ surroundings: Surroundings, watch: SelfWatch
  ) throws(StoreError) {
    let value: JSONValue = [
      "version": Self.version,
      "system": [
        "name": .string(description.name), "version": .string(description.version),
        "settings": Self.object(description.settings),
      ],
      "stoat": Self.object(surroundings.program),
      "machine": Self.object(surroundings.machine),
      "harness": Self.object(watch.settings),
    ]
    try directory.write(Array(value.text(pretty: true).utf8), to: directory.environment)
  }

  private static func object(_ settings: [Setting]) -> JSONValue {
    .object(settings.map { JSONMember($0.name, .string($0.value)) })
  }

  /// Writes faults.jsonl: what was done when, to whom, with which evidence; undo.jsonl, written
  /// during the run, says how each is undone.
  func write(_ faults: [TimedEvent]) throws(StoreError) {
    var text = ""
    for timed in faults {
      guard case .fault(let fault) = timed.event else { continue }
      var members = [
        JSONMember("version", Self.version),
        JSONMember("at_ns", .integer(timed.at.nanoseconds)),
        JSONMember("fault", .integer(Int64(fault.fault.rawValue))),
        JSONMember("name", .string(fault.name)),
        JSONMember("stage", .string(fault.stage.name)),
        JSONMember("nodes", .array(fault.nodes.map { .string($0.description) })),
        JSONMember("detail", .string(fault.detail)),
      ]
      if let evidence = fault.evidence { members.append(JSONMember("evidence", evidence.line)) }
      text += JSONValue.object(members).text() + "\n"
    }
    try directory.write(Array(text.utf8), to: directory.faults)
  }
}

extension RunRecords {
  /// Adds to faults.jsonl what clients tried while each fault was in force, as the history shows
  /// it.
  func append(_ traffic: [FaultTraffic]) throws(StoreError) {
    if traffic.isEmpty { return }
    var bytes = try SmallFile.read(directory.faults)
    for fault in traffic {
      let line: JSONValue = ["version": Self.version, "traffic": ResultsFile.traffic.write(fault)]
      bytes += (line.text() + "\n").utf8
    }
    try directory.write(bytes, to: directory.faults)
  }
}

/// How much the harness itself was disturbed during a run.
struct SelfWatch: Sendable {
  /// By how much the event loop was late at worst.
  var loopLag: Duration
  /// By how much a relay was late at worst; nil where there is none or it did not answer.
  var linkLag: Duration?
  /// How far apart relays did one and the same thing at worst; nil where one did it all.
  var linkSpread: Duration?
  /// How much of the machine's time was taken by others, in thousandths; nil if unknown.
  var stolenPerMille: UInt64?
  /// The load average at the end, in hundredths; nil if unknown.
  var loadHundredths: UInt64?
  /// The highest load average during the run, in hundredths; nil if unknown.
  var worstLoadHundredths: UInt64?
  /// How much of the machine's time was not idle, in thousandths; nil if unknown.
  var usedPerMille: UInt64?

  /// The figures of a run that has just ended.
  init(
    loopLag: Duration, system: any System, before: MachineFigures?, after: MachineFigures?
  ) async {
    self.loopLag = loopLag
    let links = system as? any LinkWatch
    linkLag = try? await links?.worstLinkLag()
    linkSpread = links?.widestLinkSpread
    if let before, let after {
      stolenPerMille = after.stolenPerMille(since: before)
      usedPerMille = after.usedPerMille(since: before)
      loadHundredths = after.loadHundredths
    }
  }

  /// What the machine is at, compared with what it was at before; nil figures where it is unknown.
  static func machine(since before: MachineFigures?, now: MachineFigures?) -> HarnessWatch {
    guard let now else { return HarnessWatch() }
    return HarnessWatch(
      stolenPerMille: before.map { UInt32(clamping: now.stolenPerMille(since: $0)) },
      loadHundredths: UInt32(clamping: now.loadHundredths))
  }

  /// The figures for people.
  var settings: [Setting] {
    var settings = [Setting("event loop lag, worst", milliseconds(loopLag))]
    if let linkLag { settings.append(Setting("relay lag, worst", milliseconds(linkLag))) }
    if let linkSpread {
      settings.append(Setting("relays apart in a fault, worst", milliseconds(linkSpread)))
    }
    for case (let name, let share?) in [
      (MachineOverload.stolenTime, stolenPerMille), (MachineOverload.usedTime, usedPerMille),
    ] {
      settings.append(Setting(name, "\(share) ‰"))
    }
    for case (let name, let load?) in [
      (MachineOverload.finalLoad, loadHundredths), (MachineOverload.worstLoad, worstLoadHundredths),
    ] {
      settings.append(Setting(name, "\(load / 100).\(load % 100 / 10)"))
    }
    return settings
  }

  private func milliseconds(_ duration: Duration) -> String {
    "\(duration.nanoseconds / 1_000_000) ms"
  }
}
