package import CanonicalJSON
import Operations

extension NightPlan: JSONRecord {
  /// night.json.
  package static let codec = JSONCodec<Self>.object(StoreFile.plan.format) { field in
    var plan = try NightPlan(
      id: field("id", \.id, id), started: field("started", \.started, StoreFile.time),
      digest: field("digest", \.digest, .string), cells: [], runs: [])
    plan.budget = try field("budget_ns", \.budget, .optional(StoreFile.duration))
    plan.isOpenEnded = try field("open_ended", \.isOpenEnded, .bool)
    plan.retention.nights = try field("keep_nights", \.retention.nights, .optional(.count))
    plan.retention.bundles = try field(
      "keep_bundles", \.retention.bundles, .optional(bundles), omitting: nil)
    plan.accepted = try field("accepted", \.accepted, .list(accepted))
    plan.cells = try field("cells", \.cells, .list(.record))
    plan.runs = try field("runs", \.runs, .list(.record))
    return plan
  }

  private static let id = JSONCodec<NightID>.converted(
    .string, expected: "the ID of a night", write: \.description, read: NightID.init)

  private static let accepted = JSONCodec<AcceptedFinding>.object { field in
    var entry = AcceptedFinding(reason: "")
    entry.queueType = try field("queue_type", \.queueType, .optional(.choice))
    entry.guarantee = try field("guarantee", \.guarantee, .optional(.string))
    entry.crash = try field("crash", \.crash, .optional(.string))
    entry.settings = try field("settings", \.settings, .list(Cell.setting))
    entry.finding = try field("finding", \.finding, .optional(.string))
    entry.reason = try field("reason", \.reason, .string)
    entry.expires = try field("expires", \.expires, .optional(.string))
    entry.cause = try field("cause", \.cause, .optional(.choice), omitting: nil)
    entry.bug = try field("bug", \.bug, .optional(bug), omitting: nil)
    entry.origin = try field("origin", \.origin, .optional(origin), omitting: nil)
    return entry
  }

  private static let bundles = JSONCodec<Int>.object { field in
    _ = try field("version", { _ in 1 }, .integer(in: 1...1))
    return try field("nights", { $0 == .max ? nil : $0 }, .optional(.count)) ?? .max
  }

  private static let bug = JSONCodec<String>.object { field in
    _ = try field("version", { _ in 1 }, .integer(in: 1...1))
    return try field("name", \.self, .string)
  }

  private static let origin = JSONCodec<AcceptedFinding.Origin>.object { field in
    _ = try field("version", { _ in 1 }, .integer(in: 1...1))
    return try AcceptedFinding.Origin(
      hasExplained: field("explained", \.hasExplained, .bool),
      unexplained: field("unexplained", \.unexplained, .list(.string)))
  }
}

extension NightStatus: JSONRecord {
  /// status.json, and shards/I.json.
  package static let codec = JSONCodec<Self>.object(StoreFile.status.format) { field in
    var status = NightStatus()
    status.phase = try field("phase", \.phase, .choice)
    status.reason = try field("reason", \.reason, .string)
    status.elapsed = try field("elapsed_ns", \.elapsed, StoreFile.duration)
    status.remaining = try field("remaining_ns", \.remaining, .optional(StoreFile.duration))
    status.updated = try field("updated", \.updated, StoreFile.time)
    status.shard = try field("shard", \.shard, .optional(shard))
    return status
  }

  private static let shard = JSONCodec<Shard>.object { field in
    let index = try field("index", \.index, .integer(in: 1...1_000_000))
    let count = try field("count", \.count, .integer(in: 1...1_000_000))
    try field.require(index <= count, "index", expected: "a whole number from 1 to \(count)")
    return Shard(index: index, count: count)
  }
}

extension PlannedRun: JSONRecord {
  package static let codec = JSONCodec<Self>.object { field in
    try PlannedRun(
      cell: field("cell", \.cell, Cell.id), seed: field("seed", \.seed, .hex),
      purpose: field("purpose", \.purpose, .choice), round: field("round", \.round, StoreFile.count)
    )
  }
}

extension Cell: JSONRecord {
  package static let codec = JSONCodec<Self>.object { field in
    var cell = try Cell(
      id: field("id", \.id, id), label: field("label", \.label, .string),
      settings: field("settings", \.settings, .list(setting)))
    cell.stableID = try field("stable_id", \.stableID, .optional(id), omitting: nil)
    cell.firstID = try field("first_id", \.firstID, .optional(id), omitting: nil)
    return cell
  }

  fileprivate static let id = JSONCodec<CellID>.converted(
    .string, expected: "the ID of a cell", write: \.description, read: { CellID($0) })

  fileprivate static let setting = JSONCodec<Setting>.object { field in
    try Setting(field("name", \.name, .string), field("value", \.value, .string))
  }
}
