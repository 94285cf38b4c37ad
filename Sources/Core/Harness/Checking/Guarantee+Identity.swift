/// A property that a queue may promise and a checker can judge: a built-in one, such as
/// `.atLeastOnce`, or one that a program adds. Guarantees with the same name are equal.
public struct Guarantee: Sendable {
  private enum Origin: Sendable {
    case builtIn(BuiltInGuarantee)
    indirect case added(AddedGuarantee)
  }

  private let origin: Origin

  init(_ builtIn: BuiltInGuarantee) {
    origin = .builtIn(builtIn)
  }

  /// The guarantee with this definition, whether or not this program has a checker for it.
  package init(_ added: AddedGuarantee) {
    origin = .added(added)
  }

  /// Defines a guarantee for a checker of your own.
  ///
  /// - Parameters:
  ///   - name: Lowercase letters, digits and hyphens, as written after `--require`.
  ///   - promise: What it promises, as a clause: "a consumer gets every message soon".
  ///   - violation: A sentence about one violation; `#` stands for the number.
  ///   - violations: The same about several.
  public init(_ name: String, promise: String, violation: String, violations: String) {
    self.init(
      AddedGuarantee(name: name, promise: promise, violation: violation, violations: violations))
  }

  /// Its definition; nil for a built-in guarantee.
  package var added: AddedGuarantee? {
    if case .added(let added) = origin { added } else { nil }
  }

  /// Whether a stored run defines it, but this program has no checker for it.
  package var isForeign: Bool { added != nil && !Extensions.installed.guarantees.contains(self) }

  /// Its text for reports, and what an excerpt needs to show a violation.
  package var facts: GuaranteeFacts {
    switch origin {
    case .builtIn(let builtIn): builtIn.facts
    case .added(let added): added.facts
    }
  }
}

extension Guarantee: RawRepresentable, CaseIterable {
  /// The built-in guarantees.
  package static let builtIn = BuiltInGuarantee.allCases.map { Guarantee($0) }

  /// The guarantees that this program can check: the built-in ones, then those that it adds.
  public static var allCases: [Guarantee] { builtIn + Extensions.installed.guarantees }

  /// `allCases` and the foreign guarantees among `others`. The added ones come last, by name, so
  /// that every program lists the guarantees of a stored run in the same order.
  package static func all(including others: some Sequence<Guarantee>) -> [Guarantee] {
    let added = sortedAdded(among: Extensions.installed.guarantees + sortedAdded(among: others))
    return added.isEmpty ? builtIn : builtIn + added
  }

  /// Those that are not built in, each once and sorted by name.
  package static func sortedAdded(among guarantees: some Sequence<Guarantee>) -> [Guarantee] {
    var found: [Guarantee] = []
    for guarantee in guarantees where guarantee.added != nil && !found.contains(guarantee) {
      found.append(guarantee)
    }
    return found.sorted { $0.rawValue < $1.rawValue }
  }

  /// The guarantee of `allCases` with this name.
  public init?(rawValue: String) {
    let found =
      BuiltInGuarantee(rawValue: rawValue).map { Guarantee($0) }
      ?? Extensions.installed.guarantees.first { $0.rawValue == rawValue }
    guard let found else { return nil }
    self = found
  }

  /// The name on the command line and in files.
  public var rawValue: String {
    switch origin {
    case .builtIn(let builtIn): builtIn.rawValue
    case .added(let added): added.name
    }
  }
}

extension Guarantee: Hashable, CustomStringConvertible {
  /// Compares the names.
  public static func == (lhs: Guarantee, rhs: Guarantee) -> Bool {
    guard case .builtIn(let left) = lhs.origin, case .builtIn(let right) = rhs.origin else {
      return lhs.rawValue == rhs.rawValue
    }
    return left == right
  }

  /// Hashes the name.
  public func hash(into hasher: inout Hasher) { hasher.combine(rawValue) }

  /// The member name of a built-in guarantee, or the name of an added one.
  public var description: String {
    if case .builtIn(let builtIn) = origin { "\(builtIn)" } else { rawValue }
  }
}
