import Program
import ArgumentParser
import Planning
import Environment
import Locks
import Requests
import Scenarios

/// The forms that an option accepts, for the message about a value that it refused.
///
/// `ExpressibleByArgument` can only return nil, so the reason is kept here until the parser throws.
enum RefusedValue {
  private static let last = Lock<(argument: String, expected: String)?>(nil)

  static func record(_ argument: String, expected: String) {
    last.withLock { $0 = (argument, expected) }
  }

  /// Nil if `read` refuses the argument.
  static func value<Value>(
    of argument: String, _ read: (String) throws(OptionText.Mismatch) -> Value
  ) -> Value? {
    do {
      return try read(argument)
    } catch {
      record(argument, expected: error.expected)
      return nil
    }
  }

  /// The parser's message with the accepted forms; nil if it is not about a refused value.
  static func explained(_ message: String) -> String? {
    guard let refusal = last.withLock({ $0 }), let lines = message.cut(atFirst: "\n"),
      lines.before.contains("'\(refusal.argument)'")
    else { return nil }
    return "\(lines.before): expected \(refusal.expected)\n\(lines.after)"
  }
}

/// A duration on the command line: `250ms`, `1.5s`, `1m30s`.
struct TimeSpan: ExpressibleByArgument {
  var duration: Duration

  init?(argument: String) {
    guard let duration = RefusedValue.value(of: argument, OptionText.duration) else { return nil }
    self.duration = duration
  }
}

/// An amount of memory on the command line, with a unit: `512MiB`, `1.5 GB`.
struct ByteCount: ExpressibleByArgument {
  var bytes: Int

  private static let allowed = (1 << 10)...(1 << 50)

  init(bytes: Int) {
    self.bytes = bytes
  }

  init?(argument: String) {
    let hasUnit = argument.contains { $0.isLetter }
    guard hasUnit, let bytes = ByteSize.bytes(written: argument), Self.allowed.contains(bytes)
    else {
      RefusedValue.record(
        argument, expected: "a size from 1KiB to 1PiB with a unit: \(ByteSize.writtenForms)")
      return nil
    }
    self.bytes = bytes
  }

  /// As it is written on the command line.
  var text: String { ByteSize.written(bytes) }
}

/// The size of a message body on the command line: `1000`, `4KiB`.
struct BodySize: ExpressibleByArgument {
  var bytes: Int

  init(bytes: Int) {
    self.bytes = bytes
  }

  var defaultValueDescription: String { "\(bytes)" }

  init?(argument: String) {
    guard let bytes = ByteSize.bytes(written: argument) else {
      RefusedValue.record(argument, expected: "a number of bytes, or a size such as 4KiB or 1 MB")
      return nil
    }
    self.bytes = bytes
  }
}

/// A seed on the command line: decimal, or hexadecimal after `0x`.
struct Seed: ExpressibleByArgument {
  var value: UInt64

  init(value: UInt64) {
    self.value = value
  }

  var defaultValueDescription: String { "\(value)" }

  init?(argument: String) {
    guard let number = RefusedValue.value(of: argument, OptionText.seed) else { return nil }
    value = number
  }
}

/// A number of replicas on the command line; `all` is 0, which means every node.
struct ReplicaOption: ExpressibleByArgument {
  var value: Int

  init?(argument: String) {
    guard let number = RefusedValue.value(of: argument, OptionText.replicas) else { return nil }
    value = number
  }
}

/// Parameters of a workload on the command line: `name=value`, or several with commas between them.
struct Assignments: ExpressibleByArgument {
  var choices: [ParameterChoice]

  init?(argument: String) {
    guard let found = RefusedValue.value(of: argument, OptionText.parameters) else { return nil }
    choices = found
  }
}
