/// What a thing is like before the first operation of a history; a model reads of it what it has.
package struct InitialState: Hashable, Sendable {
  /// Of a register or counter; nil for no value.
  var number: Int64?
  /// Of a register whose value is not an integer, in EDN.
  var spelling: String?
  /// Of a lock.
  var isHeld = false
  /// Of a set or a queue.
  var numbers: [Int64] = []
  /// Of each key of a store.
  var text = ""

  /// As things are at first if nobody says it: empty and free.
  package init() {}

  /// What is said of a model's thing: `7` or `nil`, `held` or `free`, `[1 2]`, a text; nil if the
  /// thing cannot be like that.
  package init?(_ text: String, of model: ModelName) {
    switch model {
    case .register, .casRegister:
      if text.lowercased() == "nil" { return }
      number = Int64(text)
      if number != nil { return }
      let isString = text.utf8.count > 1 && text.utf8.first == 0x22 && text.utf8.last == 0x22
      let isKeyword = text.count > 1 && text.first == ":" && !text.contains(where: \.isWhitespace)
      let isDecimal = text.contains(where: { $0 == "." }) && Double(text) != nil
      guard isString || isKeyword || isDecimal || text == "true" || text == "false" else {
        return nil
      }
      spelling = text
    case .ownerMutex: guard text.lowercased() == "free" else { return nil }
    case .mutex:
      guard ["held", "free"].contains(text.lowercased()) else { return nil }
      isHeld = text.lowercased() == "held"
    case .counter:
      guard let number = Int64(text) else { return nil }
      self.number = number
    case .set, .setFull, .fifo:
      guard let open = text.first, let closing = ["[": "]", "(": ")", "{": "}"][open],
        text.count > 1, text.hasSuffix(closing)
      else { return nil }
      for word in text.dropFirst().dropLast().split(whereSeparator: { " ,".contains($0) }) {
        guard let number = Int64(word) else { return nil }
        numbers.append(number)
      }
    case .kv: self.text = text
    }
  }

  /// What can be said of a model's thing, for people.
  package static func expected(of model: ModelName) -> String {
    switch model {
    case .register, .casRegister:
      "an integer or nil, or another EDN scalar such as :a or '\"a\"'"
    case .mutex: "held or free"
    case .ownerMutex: "only free"
    case .counter: "an integer"
    case .set, .setFull, .fifo: "integers in brackets, such as [1 2 3]"
    case .kv: "a string, the initial value of every key"
    }
  }
}
