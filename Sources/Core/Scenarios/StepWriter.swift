import CanonicalJSON
import Environment
import Harness
import Operations

/// Writes a step as `StepReader` reads it.
enum StepWriter {
  static func json(_ step: FaultStep) -> JSONValue {
    var keys = ScenarioKeys()
    switch step.trigger {
    case .at(let time): keys.add("at", time: time.inWholeMilliseconds)
    case .on(let occasion, let delay, let bound):
      keys.add("when", text: occasion.phrase)
      switch step.armedFrom {
      case .time(let time)?: keys.add("from", time: time.inWholeMilliseconds)
      case .step(let earlier)?: keys.add("from", text: "step \(earlier.rawValue)")
      case nil: break
      }
      keys.add("delay", time: delay.inWholeMilliseconds, unless: .zero)
      keys.add("within", time: bound.inWholeMilliseconds)
    }
    add(step.fault, to: &keys)
    keys.add("optional", flag: step.isOptional)
    return keys.json
  }

  private static func add(_ fault: Fault, to keys: inout ScenarioKeys) {
    let form = fault.kind.form
    keys.add("fault", text: fault.name)
    if form.aim != .nobody, let target = fault.target {
      let phrases = target.members.map(\.phrase)
      if phrases.count == 1 {
        keys.add("target", text: phrases.first)
      } else {
        keys.add("target", list: phrases)
      }
    }
    switch fault.parameter {
    case .conditions(let conditions)?: keys.add("conditions", json(conditions))
    case .mirroring(let mirroring)?:
      var choice = ReplicationChoice(mirroring)
      if choice.named == nil { choice.replicas = mirroring.replicas }
      keys.add("mirroring", ScenarioKeys(choice).json)
    case .queues(let kind)?: keys.add("queues", text: kind.displayName)
    case .step(let earlier)?: keys.add("step", count: Int(earlier.rawValue))
    case .program(let number)?: keys.add("program", count: number)
    case .function(let function)?: keys.add("function", text: function.description)
    case nil: break
    }
    for option in form.options where fault.options.value(of: option) != option.defaultValue {
      switch fault.options.value(of: option) {
      case .duration(let time): keys.add(option.name, time: time)
      case .choice(let name): keys.add(option.name, text: name)
      case .choices(let names): keys.add(option.name, list: names)
      }
    }
  }

  private static func json(_ conditions: LinkConditions) -> JSONValue {
    var keys = ScenarioKeys()
    keys.add("delay", time: conditions.delay, unless: .zero)
    keys.add("jitter", time: conditions.jitter, unless: .zero)
    if conditions.bandwidth > 0 { keys.add("bytes-per-second", count: conditions.bandwidth) }
    keys.add("stall-every", time: conditions.stallEvery, unless: .zero)
    keys.add("stall-for", time: conditions.stallFor, unless: .zero)
    let packets = conditions.packets
    let shares = [
      ("loss", packets.lost), ("doubles", packets.doubled), ("reordering", packets.reordered),
    ]
    for (name, permille) in shares where permille > 0 {
      let fraction = permille % 10 == 0 ? "" : ".\(permille % 10)"
      keys.add(name, text: "\(permille / 10)\(fraction)%")
    }
    return keys.json
  }
}

extension StepPhrased {
  /// The target or occasion as a scenario writes it.
  fileprivate var phrase: String {
    let arguments = self.arguments
    let pieces = Self.forms.first { $0.meaning(arguments) == self }?.pieces ?? []
    return pieces.map { piece -> String in
      switch piece {
      case .text(let words): words
      case .queue: arguments.queue?.displayName ?? ""
      case .number: String(arguments.number ?? 0)
      }
    }.joined()
  }
}

extension Duration {
  /// Rounded down to the resolution of scenarios.
  var inWholeMilliseconds: Duration { .milliseconds(nanoseconds / 1_000_000) }
}
