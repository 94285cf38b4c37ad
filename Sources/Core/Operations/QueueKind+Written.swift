import Environment

extension QueueKind {
  /// Every name that input may use, with its queue type. RabbitMQ calls a plain queue classic.
  package static let writtenNames: [(name: String, kind: QueueKind)] = [
    ("plain", .plain), ("mirrored", .mirrored), ("quorum", .quorum), ("classic", .plain),
    ("classic-mirrored", .mirrored), ("stream", .stream),
  ]

  /// The queue type with this name or alias, in any letter case.
  package init?(written text: some StringProtocol) {
    guard let found = Self.writtenNames.first(where: { WrittenName.matches(text, $0.name) }) else {
      return nil
    }
    self = found.kind
  }
}
