import Environment
import Operations

/// How a wall clock is wrong.
package struct ClockSkew: Hashable, Sendable {
  package var offset = Duration.zero
  /// What is added during every other `period`.
  package var strobe = Duration.zero
  package var period = Duration.zero

  package init() {}

  /// The one or two offsets that the clock shows.
  package var offsets: [Duration] { strobe == .zero ? [offset] : [offset, offset + strobe] }

  /// The size of the change that one fault makes.
  package var magnitude: Duration { max(offset + strobe, .zero - offset - strobe) }

  /// Jumps add up, and a later strobe replaces an earlier one.
  package func combined(with later: ClockSkew) -> ClockSkew {
    var result = later.strobe == .zero ? self : later
    result.offset = offset + later.offset
    return result
  }
}

/// Where a clock fault moves the clock.
package enum ClockDirection: String, CaseIterable, Sendable { case forward, backward }

extension FaultOptionKey where Value == Duration {
  package static var offset: Self {
    .duration(
      "offset", default: .seconds(120), in: .milliseconds(100) ... .seconds(86_400),
      "How far the clock moves (default: 2m).")
  }

  package static var period: Self {
    .duration(
      "period", default: .milliseconds(200), in: .milliseconds(10) ... .seconds(1),
      "How often the clock switches (default: 200ms).")
  }
}

extension FaultOptionKey where Value == ClockDirection {
  package static var direction: Self {
    .choice("direction", default: .forward, "Where the clock moves (default: forward).")
  }
}

extension Fault {
  /// Nil unless it is a clock fault.
  package var clockSkew: ClockSkew? {
    guard kind.form.tries == [.clocks] else { return nil }
    let offset = options[.offset] * (options[.direction] == .forward ? 1 : -1)
    var skew = ClockSkew()
    if kind == .clockJump {
      skew.offset = offset
    } else {
      (skew.strobe, skew.period) = (offset, options[.period])
    }
    return skew
  }
}

extension FaultSchedule {
  package var changesClocks: Bool { steps.contains { $0.fault.clockSkew != nil } }

  /// The most by which two readings of the nodes' clocks can disagree: the furthest that a clock
  /// gets ahead, plus the furthest that one falls behind.
  package var clockSpread: Duration {
    let isTimed = steps.allSatisfy { $0.trigger.occasion == nil }
    var inForce: [(step: FaultID, offset: Duration)] = []
    var (ahead, behind) = (Duration.zero, Duration.zero)
    for step in steps.sorted(by: { $0.trigger.latest < $1.trigger.latest }) {
      if isTimed, case .heal(let named) = step.fault {
        inForce.removeAll { $0.step == named ?? $0.step }
      }
      guard let skew = step.fault.clockSkew else { continue }
      inForce.append((step.id, skew.offset + skew.strobe))
      ahead = max(ahead, inForce.reduce(.zero) { $0 + max($1.offset, .zero) })
      behind = min(behind, inForce.reduce(.zero) { $0 + min($1.offset, .zero) })
    }
    return ahead - behind
  }
}
