import Environment

/// What a binding leads to.
package enum BindingTarget: Hashable, Sendable {
  case queue(UInt32)
  case exchange(String)
}

/// A binding of an exchange to a queue or to another exchange.
package struct RoutingBinding: Hashable, Sendable {
  package var key: String
  package var arguments: FieldTable
  package var target: BindingTarget

  package init(key: String, arguments: FieldTable, target: BindingTarget) {
    self.key = key
    self.arguments = arguments
    self.target = target
  }
}

/// An exchange, as the embedded broker and the recording proxy both route through it.
package protocol RoutingExchange {
  /// Its name and type.
  var declaration: ExchangeDeclaration { get }
  /// Those of which it is the source.
  var bindings: [RoutingBinding] { get }
  /// Where messages go that match no binding.
  var alternateExchange: String? { get }
}

extension RoutingExchange {
  /// The queues that a message goes to, in ascending order; nil if there is no such exchange.
  package static func route(
    key: String, headers: FieldTable?, through name: String, exchange: (String) -> Self?,
    queue: (String) -> UInt32?
  ) -> [UInt32]? {
    let additional = headers.map { $0.routingKeys(in: "CC") + $0.routingKeys(in: "BCC") } ?? []
    if name.isEmpty {
      return sortedWithoutDuplicates((queue(key).map { [$0] } ?? []) + additional.compactMap(queue))
    }
    guard let first = exchange(name) else { return nil }
    var queues: [UInt32] = []
    // Each exchange routes once, which ends cycles of bindings and of alternate exchanges.
    var visited = [name]
    var next = [first]
    func visit(_ name: String) {
      guard !visited.contains(name), let other = exchange(name) else { return }
      visited.append(name)
      next.append(other)
    }
    while let source = next.popLast() {
      var hasMatch = false
      for binding in source.bindings where source.matches(binding, key, additional, headers) {
        hasMatch = true
        switch binding.target {
        case .queue(let id): queues.append(id)
        case .exchange(let destination): visit(destination)
        }
      }
      if !hasMatch, let alternate = source.alternateExchange { visit(alternate) }
    }
    return sortedWithoutDuplicates(queues)
  }

  private static func sortedWithoutDuplicates(_ queues: [UInt32]) -> [UInt32] {
    queues.count > 1 ? Set(queues).sorted() : queues
  }

  package func matches(_ binding: RoutingBinding, key: String, headers: FieldTable?) -> Bool {
    matches(binding, key, [], headers)
  }

  private func matches(
    _ binding: RoutingBinding, _ key: String, _ additionalKeys: [String], _ headers: FieldTable?
  ) -> Bool {
    switch declaration.type {
    case "fanout": return true
    case "topic":
      let pattern = Self.words(of: binding.key)
      return ([key] + additionalKeys).contains { Self.matches(pattern, Self.words(of: $0)) }
    case "headers":
      return Self.matches(
        binding.arguments, FieldTable(headers?.entries.filter { $0.name != "BCC" } ?? []))
    default: return binding.key == key || additionalKeys.contains(binding.key)
    }
  }

  private static func words(of key: String) -> [String] {
    key.isEmpty ? [] : key.fields(separatedBy: ".", omittingEmpty: false)
  }

  /// `*` stands for one word, `#` for any number of them.
  ///
  /// Only the last `#` that was met can have to take another word: whatever an earlier one took
  /// instead, the later one could take as well. So the time is at most that of the two multiplied.
  private static func matches(_ pattern: [String], _ key: [String]) -> Bool {
    var (next, word) = (0, 0)
    var last: (next: Int, word: Int)?
    while word < key.count {
      if next < pattern.count, pattern[next] == "#" {
        next += 1
        last = (next, word)
      } else if next < pattern.count, pattern[next] == "*" || pattern[next] == key[word] {
        next += 1
        word += 1
      } else if let before = last {
        last = (before.next, before.word + 1)
        (next, word) = (before.next, before.word + 1)
      } else {
        return false
      }
    }
    return pattern[next...].allSatisfy { $0 == "#" }
  }

  private static func matches(_ wanted: FieldTable, _ headers: FieldTable) -> Bool {
    let mode = wanted["x-match"]?.text ?? "all"
    let entries = wanted.entries.filter {
      $0.name != "x-match" && (mode.hasSuffix("-with-x") || !$0.name.hasBytePrefix("x-"))
    }
    let isMatch = { (entry: FieldTable.Entry) in
      headers[entry.name].map { entry.value == .void || entry.value.hasValue(of: $0) } ?? false
    }
    return mode.hasPrefix("any") ? entries.contains(where: isMatch) : entries.allSatisfy(isMatch)
  }
}

extension FieldValue {
  /// RabbitMQ compares the values of headers, whatever the types in which they travel.
  fileprivate func hasValue(of other: FieldValue) -> Bool {
    switch (self, other) {
    case (.longString(let text), .bytes(let bytes)), (.bytes(let bytes), .longString(let text)):
      text.bytes == bytes
    case (.float(let short), .double(let long)), (.double(let long), .float(let short)):
      Double(short) == long
    default: self == other || (integer != nil && integer == other.integer)
    }
  }
}

extension FieldTable {
  /// The strings in an array header. Other elements are skipped, as in RabbitMQ.
  package func routingKeys(in header: String) -> [String] {
    guard case .array(let values)? = self[header] else { return [] }
    return values.compactMap(\.text)
  }
}
