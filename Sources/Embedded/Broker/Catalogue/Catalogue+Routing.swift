import AMQP
import AMQPServer
import Environment

extension Catalogue {
  /// The queues that a message goes to, in the order of their making; nil if there is no such
  /// exchange.
  func route(_ message: BrokerMessage, through name: String) -> [UInt32]? {
    let additional = message.additionalRoutingKeys
    if name.isEmpty {
      var queues = places(of: message.routingKey)
      for key in additional { queues += places(of: key) }
      return Self.sortedWithoutDuplicates(queues)
    }
    guard let first = exchange(name) else { return nil }
    var queues: [UInt32] = []
    // Each exchange routes once, which ends cycles of bindings and of alternate exchanges.
    var visited = [name]
    var next = [first]
    func visit(_ name: String) {
      guard !visited.contains(name), let other = self.exchange(name) else { return }
      visited.append(name)
      next.append(other)
    }
    while let source = next.popLast() {
      var hasMatch = false
      for binding in source.bindings where source.matches(binding, message, additional) {
        hasMatch = true
        switch binding.target {
        case .queue(let id): queues.append(id)
        case .exchange(let destination): visit(destination)
        }
      }
      if !hasMatch, let alternate = source.alternateExchange { visit(alternate) }
    }
    return Self.sortedWithoutDuplicates(queues)
  }

  private static func sortedWithoutDuplicates(_ queues: [UInt32]) -> [UInt32] {
    guard queues.count > 1 else { return queues }
    let sorted = queues.sorted()
    return sorted.enumerated().filter { $0 == 0 || sorted[$0 - 1] != $1 }.map(\.element)
  }

  private func places(of name: String) -> [UInt32] {
    queue(named: name).map { [$0.id] } ?? []
  }
}

extension Catalogue.Exchange {
  fileprivate func matches(
    _ binding: Catalogue.Binding, _ message: BrokerMessage, _ additionalKeys: [String]
  ) -> Bool {
    switch declaration.type {
    case "fanout": return true
    case "topic":
      let pattern = Self.words(of: binding.key)
      if Self.matches(pattern, Self.words(of: message.routingKey)) { return true }
      return additionalKeys.contains { Self.matches(pattern, Self.words(of: $0)) }
    case "headers":
      return Self.matches(binding.arguments, message.withoutBCC.properties.headers ?? [:])
    default: return binding.key == message.routingKey || additionalKeys.contains(binding.key)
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
      mode.hasSuffix("-with-x") || !$0.name.hasBytePrefix("x-")
    }
    let isMatch = { (entry: FieldTable.Entry) in
      headers[entry.name].map { entry.value == .void || entry.value == $0 } ?? false
    }
    return mode.hasPrefix("any") ? entries.contains(where: isMatch) : entries.allSatisfy(isMatch)
  }
}
