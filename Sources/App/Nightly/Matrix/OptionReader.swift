import Environment
import Program
import Requests

/// One option that a nightly file sets.
struct OptionAssignment: Sendable {
  /// The option as the file has it: `resend: false` sets `no-resend`.
  let key: String
  let option: String
  /// Nil for a flag.
  var value: String?

  /// As a command line has it. The parser would take a value with a dash for another option.
  var words: [String] {
    let flag = "--" + MatrixValue.shownName(option)
    guard let value else { return [flag] }
    return value.hasBytePrefix("-") ? ["\(flag)=\(value)"] : [flag, value]
  }
}

/// How an option of a nightly file is stored in the input of a command.
struct OptionReader<Input>: Sendable {
  typealias Field<Value> = any WritableKeyPath<Input, Value> & Sendable

  let option: MatrixOption
  /// Takes one value; a flag gets an empty one.
  let store: @Sendable (String, inout Input) throws -> Void

  static func text(_ name: String, _ field: Field<String?>, isPath: Bool = false) -> Self {
    Self(option: MatrixOption(name, .single, isPath: isPath)) { $1[keyPath: field] = $0 }
  }

  static func value<Value>(
    _ name: String, _ field: Field<Value>, _ read: @escaping @Sendable (String) throws -> Value
  ) -> Self {
    Self(option: MatrixOption(name, .single)) { $1[keyPath: field] = try read($0) }
  }

  static func list(_ name: String, _ field: Field<[String]>, isPath: Bool = false) -> Self {
    Self(option: MatrixOption(name, .repeatable, isPath: isPath)) { $1[keyPath: field].append($0) }
  }

  static func flag(_ name: String, _ field: Field<Bool>) -> Self {
    Self(option: MatrixOption(name, .flag)) { _, input in input[keyPath: field] = true }
  }

  /// `name` and `no-name`.
  static func toggle(_ name: String, _ field: Field<Bool?>) -> [Self] {
    [(name, true), ("no-\(name)", false)].map { name, isOn in
      Self(option: MatrixOption(name, .flag)) { _, input in input[keyPath: field] = isOn }
    }
  }

  /// The same option in an input that has this one as a part.
  func within<Whole>(_ part: any WritableKeyPath<Whole, Input> & Sendable) -> OptionReader<Whole> {
    OptionReader<Whole>(option: option) { [store] in try store($0, &$1[keyPath: part]) }
  }

  /// Throws if a value has the wrong form.
  static func read(_ assignments: [OptionAssignment], into input: inout Input, by readers: [Self])
    throws
  {
    for assignment in assignments {
      guard let reader = readers.first(where: { $0.option.name == assignment.option }) else {
        preconditionFailure("the file was checked for unknown options")
      }
      let value = assignment.value ?? ""
      do {
        try reader.store(value, &input)
      } catch let mismatch as OptionText.Mismatch {
        throw CommandFailure.usage(
          Passwords.hidden(
            in: "'\(value)' is not valid for \(assignment.option): expected \(mismatch.expected)"))
      }
    }
  }
}
