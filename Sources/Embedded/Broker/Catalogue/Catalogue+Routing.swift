import AMQP
import AMQPServer
import Environment

extension Catalogue {
  /// The queues that a message goes to, in the order of their making; nil if there is no such
  /// exchange.
  func route(_ message: BrokerMessage, through name: String) -> [UInt32]? {
    if name.isEmpty { return places(of: message.routingKey) }
    guard let first = exchange(name) else { return nil }
    var queues: [UInt32] = []
    var visited = [name]
    var next = [first]
    while let exchange = next.popLast() {
      for binding in exchange.bindings where exchange.matches(binding, message) {
        switch binding.target {
        case .queue(let id): queues.append(id)
        case .exchange(let name):
          guard !visited.contains(name), let other = self.exchange(name) else { continue }
          visited.append(name)
          next.append(other)
        }
      }
    }
    guard queues.count > 1 else { return queues }
    queues.sort()
    return queues.enumerated().filter { $0 == 0 || queues[$0 - 1] != $1 }.map(\.element)
  }

  private func places(of name: String) -> [UInt32] {
    queue(named: name).map { [$0.id] } ?? []
  }
}

extension Catalogue.Exchange {
  fileprivate func matches(_ binding: Catalogue.Binding, _ message: BrokerMessage) -> Bool {
    switch declaration.type {
    case "fanout": true
    case "topic":
      Self.matches(Self.words(of: binding.key), Self.words(of: message.routingKey))
    case "headers": Self.matches(binding.arguments, message.properties.headers ?? [:])
    default: binding.key == message.routingKey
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
