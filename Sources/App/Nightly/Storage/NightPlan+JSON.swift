package import CanonicalJSON
import Operations

extension NightPlan {
  /// The contents of night.json.
  package var json: JSONValue {
    StoredFormat.plan.document([
      "id": .string(id.description), "started": StoredValue.number(started),
      "digest": .string(digest), "budget_ns": StoredValue.duration(budget),
      "open_ended": .bool(isOpenEnded), "keep_nights": StoredValue.number(retention.nights),
      "accepted": .array(accepted.map { $0.json }), "cells": .array(cells.map { $0.json }),
      "runs": .array(runs.map { $0.json }),
    ])
  }

  package init(_ reader: JSONReader) throws {
    try StoredFormat.plan.checkHeader(reader)
    let name = try reader.member("id")
    guard let id = NightID(try name.string()) else {
      throw name.mismatch(expected: "the ID of a night")
    }
    let cells = try reader.array("cells").map { try Cell($0) }
    let runs = try reader.array("runs").map { try PlannedRun($0) }
    try self.init(
      id: id, started: reader.integer("started", in: StoredFormat.times),
      digest: reader.string("digest"), cells: cells, runs: runs)
    accepted = try reader.array("accepted").map { try AcceptedFinding($0) }
    budget = try reader.optional("budget_ns")?.duration()
    isOpenEnded = try reader.bool("open_ended")
    retention.nights = try reader.optional("keep_nights")?.integer(in: 0...Int.max)
  }
}

extension NightStatus {
  /// The contents of status.json.
  package var json: JSONValue {
    var part = JSONValue.null
    if let shard {
      part = ["index": StoredValue.number(shard.index), "count": StoredValue.number(shard.count)]
    }
    return StoredFormat.status.document([
      "phase": .string(phase.rawValue), "reason": .string(reason),
      "elapsed_ns": StoredValue.duration(elapsed), "remaining_ns": StoredValue.duration(remaining),
      "updated": StoredValue.number(updated), "shard": part,
    ])
  }

  package init(_ reader: JSONReader) throws {
    try StoredFormat.status.checkHeader(reader)
    self.init()
    phase = try reader.choice("phase", of: Phase.self)
    reason = try reader.string("reason")
    elapsed = try reader.duration("elapsed_ns")
    remaining = try reader.optional("remaining_ns")?.duration()
    updated = try reader.integer("updated", in: StoredFormat.times)
    if let part = try reader.optional("shard") {
      let count: Int = try part.integer("count", in: 1...1_000_000)
      shard = Shard(index: try part.integer("index", in: 1...count), count: count)
    }
  }
}

extension PlannedRun {
  var json: JSONValue {
    [
      "cell": .string(cell.description), "seed": .hex(seed), "purpose": .string(purpose.rawValue),
      "round": StoredValue.number(round),
    ]
  }

  init(_ reader: JSONReader) throws {
    try self.init(
      cell: reader.cellID("cell"), seed: reader.hex("seed"),
      purpose: reader.choice("purpose", of: Purpose.self),
      round: reader.integer("round", in: StoredFormat.counts))
  }
}

extension Cell {
  var json: JSONValue {
    [
      "id": .string(id.description), "label": .string(label),
      "settings": .array(settings.map { $0.json }),
    ]
  }

  init(_ reader: JSONReader) throws {
    let settings = try reader.array("settings").map { try Setting($0) }
    try self.init(id: reader.cellID("id"), label: reader.string("label"), settings: settings)
  }
}

extension Cell.Setting {
  var json: JSONValue { ["name": .string(name), "value": .string(value)] }

  init(_ reader: JSONReader) throws {
    try self.init(reader.string("name"), reader.string("value"))
  }
}

extension AcceptedFinding {
  var json: JSONValue {
    [
      "queue_type": StoredValue.text(queueType?.rawValue), "guarantee": StoredValue.text(guarantee),
      "crash": StoredValue.text(crash), "settings": .array(settings.map { $0.json }),
      "finding": StoredValue.text(finding), "reason": .string(reason),
      "expires": StoredValue.text(expires),
    ]
  }

  init(_ reader: JSONReader) throws {
    self.init(reason: try reader.string("reason"))
    queueType = try reader.optional("queue_type")?.choice(of: QueueKind.self)
    guarantee = try reader.optional("guarantee")?.string()
    crash = try reader.optional("crash")?.string()
    settings = try reader.array("settings").map { try Cell.Setting($0) }
    finding = try reader.optional("finding")?.string()
    expires = try reader.optional("expires")?.string()
  }
}

extension JSONReader {
  fileprivate func cellID(_ name: String) throws -> CellID {
    let field = try member(name)
    guard let id = CellID(try field.string()) else {
      throw field.mismatch(expected: "the ID of a cell")
    }
    return id
  }
}
