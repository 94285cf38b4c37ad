import Environment
import Judging
package import Operations

/// One crash in a RabbitMQ log, read for triage.
package struct CrashReport: Hashable, Sendable {
  private static let brokerModules = ["ra", "rabbit", "khepri", "gm", "mc", "amqqueue", "osiris"]
  /// How long after a crash another one can be its consequence, in seconds.
  private static let aftermath = 5.0

  /// The innermost function of the broker on the stack; its process if the stack has none.
  package let frame: String
  /// All functions of the broker on the stack, innermost first.
  package let frames: [String]
  /// The exit reason, without its deeper terms.
  package let reason: String
  /// The whole exit reason, up to its stack trace.
  private let wholeReason: String?
  package let entry: String
  private let crash: BrokerCrash
  package let node: NodeID?
  /// The test queues that the entry names.
  private let queues: [String]
  /// Those whose churned queues it names.
  private let churned: [String]
  /// Seconds since midnight.
  private let time: Double?

  package init?(_ event: BrokerEvent, queues names: [String]) {
    guard let crash = BrokerCrash(event) else { return nil }
    self.crash = crash
    node = event.node
    entry = event.detail
    let words = event.detail.split { !$0.isLetter && !$0.isNumber && !".-".contains($0) }
    queues = names.filter { words.contains($0[...]) }
    churned = names.filter { name in
      words.contains { $0.hasPrefix(name + QueueDescription.churnSuffix) }
    }
    time = event.detail.firstMatch(of: #/\d\d:\d\d:\d\d\.\d+/#)?.output.split(separator: ":")
      .reduce(0) { $0 * 60 + (Double($1) ?? 0) }
    let error = event.detail.firstMatch(of: #/(?:exception [a-z]+|with reason): (.+)/#)?.output.1
    frames = error.map(Self.brokerFrames) ?? []
    frame = frames.first ?? String(crash.process.prefix { $0 != ":" })
    reason = error.map(BrokerCrash.outline) ?? crash.reason
    wholeReason = error?.prefixMatch(of: #/(.+?)(?:\[\{file| in function|$)/#).map { String($0.1) }
  }

  /// The frame without its arity, which not every report has.
  package var function: String { String(frame.prefix { $0 != "/" }) }

  /// The first atom of a callback's bad return value. Its stack has no broker frame.
  private var returned: Substring? { reason.prefixMatch(of: #/\{bad_return\w*\W+([a-z]\w*)/#)?.1 }

  /// What tells bugs at one site apart; nil if the report does not.
  package var origin: String? { function.contains(":") ? function : returned.map(String.init) }

  /// The function and the kind of the reason.
  package var identity: String {
    if let returned { return function + " returned " + returned }
    let words = reason.drop { !$0.isLetter }.prefix { $0.isLetter || "_ ".contains($0) }
    // The process that crashes logs some errors in words, and its callers log them as atoms.
    let atoms = [
      ("no match", "badmatch"), ("no case", "case_clause"), ("bad key", "badkey"),
      ("bad arg", "badarg"),
    ]
    return function + " "
      + (atoms.first { words.hasPrefix($0.0) }?.1 ?? String(words))
  }

  /// The quorum queue whose replica crashed, in quotes as the log names it.
  package var quotedQueue: String? {
    entry.firstMatch(of: #/registered_name: '%2F_([^']+)'/#).map { "'\($0.output.1)'" }
  }

  package func concerns(_ queue: String) -> Bool {
    queues.contains(queue) || churned.contains(queue)
  }

  func concernsOnlyQueues(otherThan names: [String]) -> Bool {
    !(queues + churned).isEmpty && !names.isEmpty && !names.contains(where: concerns)
  }

  var isOfChannel: Bool { crash.isOfChannel }

  func hasInReason(_ text: String) -> Bool { wholeReason?.contains(text) == true }

  package func isAt(_ site: String) -> Bool { crash.raisingFunction == site }

  /// Whether it came just after `cause`, in a process that depends on the one that crashed there:
  /// one of the same queue, or on the node whose write-ahead log or segment writer crashed.
  func follows(_ cause: CrashReport) -> Bool {
    guard let time, let start = cause.time, time > start, time - start <= Self.aftermath else {
      return false
    }
    if queues.contains(where: cause.queues.contains) { return true }
    // The state machine does no I/O.
    return node == cause.node && cause.crash.process.hasPrefix("ra_log_")
      && !frame.hasPrefix("rabbit_fifo")
  }

  /// Erlang prints a frame as `{module,function,arity,[…]}` or `module:function/arity`. A
  /// shortened entry may keep only the beginning of the first form.
  private static func brokerFrames(in text: Substring) -> [String] {
    let frames =
      #/
      \{(\w+),\s*([\w'\/-]+),\s*(\d+),\s*(?:\[\{file|…)
      | ,\s*\[\{(\w+),\s*(\w+),\s*\[
      | (?:matching|function|from|in)\s+(\w+):('[^']+'|\w+)(?:\/(\d+))?
      /#
    return text.matches(of: frames).compactMap { match in
      let parts = match.output
      guard let module = parts.1 ?? parts.4 ?? parts.6,
        let function = parts.2 ?? parts.5 ?? parts.7,
        brokerModules.contains(where: { module == $0 || module.hasPrefix($0 + "_") })
      else { return nil }
      return "\(module):\(function)" + ((parts.3 ?? parts.8).map { "/" + $0 } ?? "")
    }.uniqued()
  }
}
