package import CanonicalJSON
import Environment
import Harness
import Judging
import Operations

extension RunRecord {
  /// The contents of the run's file in `records`.
  package var json: JSONValue {
    var result = JSONValue.null
    if let outcome { result = outcome.json }
    return StoredFormat.record.document([
      "run": run.json, "state": .string(state.rawValue), "started": StoredValue.number(started),
      "duration_ns": StoredValue.duration(duration), "directory": StoredValue.text(directory),
      "cluster_directory": StoredValue.text(clusterDirectory),
      "errors": .array(errors.map { JSONValue.string($0) }), "outcome": result,
    ])
  }

  package init(_ reader: JSONReader) throws {
    try StoredFormat.record.checkHeader(reader)
    try self.init(
      run: PlannedRun(reader.object("run")), state: reader.choice("state", of: State.self),
      started: reader.integer("started", in: StoredFormat.times))
    duration = try reader.duration("duration_ns")
    directory = try reader.optional("directory")?.directoryName()
    clusterDirectory = try reader.optional("cluster_directory")?.directoryName()
    errors = try reader.array("errors").map { try $0.string() }
    if state == .finished { outcome = try RunOutcome(reader.object("outcome")) }
  }
}

extension RunOutcome {
  var json: JSONValue {
    [
      "verdict": .string(verdict.rawValue), "system": .string(system),
      "reproduce": .string(reproduce), "has_control": .bool(hasControl),
      "inconclusive": StoredValue.text(inconclusive), "findings": .array(findings.map { $0.json }),
      "held": .array(held.map { $0.json }), "figures": .array(figures.map { $0.json }),
    ]
  }

  init(_ reader: JSONReader) throws {
    try self.init(
      verdict: reader.choice("verdict", of: Verdict.self), system: reader.string("system"),
      reproduce: reader.string("reproduce"))
    hasControl = try reader.bool("has_control")
    inconclusive = try reader.optional("inconclusive")?.string()
    findings = try reader.array("findings").map { try RunFinding($0) }
    held = try reader.array("held").map { try FindingSignature($0) }
    figures = try reader.array("figures").map { try Figures($0) }
  }
}

extension RunOutcome.Figures {
  var json: JSONValue {
    [
      "queue_type": .string(queueType.rawValue), "confirmed": StoredValue.number(confirmed),
      "lost": StoredValue.number(lost), "duplicated": StoredValue.number(duplicated),
      "outage_ns": StoredValue.duration(outage), "latency_ns": StoredValue.duration(latency),
    ]
  }

  init(_ reader: JSONReader) throws {
    self.init(queueType: try reader.choice("queue_type", of: QueueKind.self))
    confirmed = try reader.integer("confirmed", in: StoredFormat.counts)
    lost = try reader.integer("lost", in: StoredFormat.counts)
    duplicated = try reader.integer("duplicated", in: StoredFormat.counts)
    outage = try reader.optional("outage_ns")?.duration()
    latency = try reader.optional("latency_ns")?.duration()
  }
}

extension RunFinding {
  var json: JSONValue {
    ["signature": signature.json, "detail": .string(detail), "expected": .bool(isExpected)]
  }

  init(_ reader: JSONReader) throws {
    try self.init(
      FindingSignature(reader.object("signature")), detail: reader.string("detail"),
      isExpected: reader.bool("expected"))
  }
}

extension FindingSignature {
  var json: JSONValue {
    let members = [
      JSONMember("queue_type", StoredValue.text(queueType?.rawValue)),
      JSONMember("guarantee", .string(guarantee)),
      JSONMember("crash_site", StoredValue.text(crashSite)),
    ]
    return .object(members + (isControl ? [JSONMember("control", .bool(true))] : []))
  }

  init(_ reader: JSONReader) throws {
    try self.init(
      queueType: reader.optional("queue_type")?.choice(of: QueueKind.self),
      guarantee: reader.string("guarantee"), crashSite: reader.optional("crash_site")?.string())
    isControl = try reader.optional("control")?.bool() ?? false
  }
}

extension JSONReader {
  /// A single path component, so that a record cannot refer to anything outside its night.
  fileprivate func directoryName() throws -> String {
    let name = try string()
    guard !["", ".", ".."].contains(name), !name.contains(byte: "/"), !name.contains(byte: "\0")
    else { throw mismatch(expected: "the name of a directory, without a slash") }
    return name
  }
}
