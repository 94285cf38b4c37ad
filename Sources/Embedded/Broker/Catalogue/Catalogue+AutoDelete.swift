import AMQP

extension ExchangeDeclaration {
  /// Marks a stored auto-delete exchange that is also deleted by an unbind, and whose deletion
  /// removes the bindings to it. Earlier releases did neither, and their logs must replay to the
  /// same exchanges and bindings.
  private static let versionArgument = "x-stoat-auto-delete-version"

  /// The declaration as the metadata log stores it.
  var versioned: ExchangeDeclaration {
    var declaration = self
    if autoDelete { declaration.arguments[Self.versionArgument] = .int64(2) }
    return declaration
  }

  var isDeletedByUnbind: Bool { autoDelete && arguments[Self.versionArgument] != nil }
}

extension Catalogue {
  /// Removes the bindings to a deleted queue or exchange, and the auto-delete exchanges that lose
  /// their last binding, transitively.
  mutating func removeBindings(to deleted: Target) {
    var targets = [deleted]
    while let target = targets.popLast() {
      for place in exchanges.indices.reversed() {
        let before = exchanges[place].bindings.count
        exchanges[place].bindings.removeAll { $0.target == target }
        guard exchanges[place].declaration.autoDelete, before > 0,
          exchanges[place].bindings.isEmpty
        else { continue }
        let unused = exchanges.remove(at: place)
        if unused.declaration.isDeletedByUnbind { targets.append(.exchange(unused.name)) }
      }
    }
  }

  /// Removes a binding, and an auto-delete exchange whose last binding it was.
  mutating func remove(_ binding: Binding, from name: String) {
    guard let place = exchanges.firstIndex(where: { $0.name == name }),
      exchanges[place].bindings.contains(binding)
    else { return }
    exchanges[place].bindings.removeAll { $0 == binding }
    guard exchanges[place].declaration.isDeletedByUnbind, exchanges[place].bindings.isEmpty else {
      return
    }
    exchanges.remove(at: place)
    removeBindings(to: .exchange(name))
  }
}
