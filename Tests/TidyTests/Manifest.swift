/// What Package.swift says about the package's own targets, read from its text.
///
/// Asking SwiftPM would start it within itself, where it waits for its own lock for ever.
struct Manifest: Sendable {
  /// What a target's code may do; Package.swift defines the first three.
  enum Kind: String, CaseIterable {
    case pure, procedure, shell, c, test
  }

  /// One target; `dependencies` are the package's own, `products` all the others.
  struct Target: Equatable {
    let name: String
    let kind: Kind
    /// Its folder, relative to the root of the package.
    let path: String
    var dependencies: [String] = []
    var products: [String] = []
    /// Of a target that is declared with `tests`.
    var tier: String?
  }

  /// The manifest of this checkout.
  static let own = Manifest(Checkout.text("Package.swift") ?? "")

  /// The targets in the order of the manifest.
  let targets: [Target]
  /// Calls among the targets that this reader does not understand.
  let unknown: [String]

  /// Reads the list `let targets: [Target]`.
  init(_ text: String) {
    let source = SourceText("Package.swift", text)
    let literals = Self.literals(of: text)
    var found: [Target] = []
    var unknown: [String] = []
    if let list = Self.targetList(in: source) {
      var index = list.lowerBound
      while index < list.upperBound {
        if source.token(index) == "(" {
          if let target = Self.target(at: index, of: source, literals: literals) {
            found.append(target)
          } else {
            unknown.append(source.token(index - 1))
          }
          index = source.closing(index)
        }
        index += 1
      }
    }
    let names = Set(found.map(\.name))
    self.unknown = unknown
    targets = found.map { target in
      Target(
        name: target.name, kind: target.kind, path: target.path,
        dependencies: target.dependencies.filter(names.contains),
        products: target.dependencies.filter { !names.contains($0) }, tier: target.tier)
    }
  }

  /// The target whose folder holds the file at `path`.
  func target(containing path: String) -> Target? {
    targets.first { path.hasPrefix($0.path + "/") }
  }

  /// The target `name` and all that it depends on, directly or not.
  func closure(of name: String) -> [Target] {
    var pending = [name]
    var seen: [Target] = []
    while let next = pending.popLast() {
      guard !seen.contains(where: { $0.name == next }),
        let target = targets.first(where: { $0.name == next })
      else { continue }
      seen.append(target)
      pending += target.dependencies
    }
    return seen
  }

  /// The tokens between the brackets of the list of targets.
  private static func targetList(in source: SourceText) -> Range<Int>? {
    guard let name = source.places(of: "targets").first(where: { source.token($0 - 1) == "let" }),
      let sign = source.tokens[name...].firstIndex(where: { $0.text == "=" })
    else { return nil }
    return sign + 2..<source.closing(sign + 1)
  }

  /// The target of the call whose arguments begin at `open`; nil without a kind or a folder.
  private static func target(at open: Int, of source: SourceText, literals: [String]) -> Target? {
    let kinds: [String: Kind] = [
      "target": .c, "systemLibrary": .c, "executableTarget": .shell, "tests": .test,
    ]
    let function = source.token(open - 1)
    let first = source.token(open + 2)
    let kind: Kind? =
      switch function {
      case "module": Kind(rawValue: first)
      case "example": first == "tests" ? Kind.test : Kind.shell
      default: kinds[function]
      }
    var name: String?
    var path: String?
    var dependencies: [String] = []
    var label = ""
    var depth = 0
    for index in open + 1..<source.closing(open) {
      let token = source.tokens[index]
      let literal = token.text == "\"" ? literals[source.quotes(before: index)] : nil
      if ["(", "["].contains(token.text) { depth += 1 }
      if [")", "]"].contains(token.text) { depth -= 1 }
      if depth == 0, source.token(index + 1) == ":" { label = token.text }
      if depth == 0, token.text == "," { label = "" }
      if depth == 0, let literal, label == "name" { name = literal }
      if depth == 0, let literal, ["", "path"].contains(label) { path = literal }
      if depth == 1, literal != nil || token.isWord, ["", "dependencies"].contains(label) {
        dependencies.append(literal ?? token.text)
      }
    }
    guard let kind, let path, let folder = path.split(separator: "/").last else { return nil }
    return Target(
      name: name ?? String(folder), kind: kind, path: path, dependencies: dependencies,
      tier: function == "tests" ? first : nil)
  }

  /// What stands in the string literals, in order; the manifest has only plain ones.
  private static func literals(of text: String) -> [String] {
    let source = SourceText("Package.swift", text)
    return zip(source.lines, source.code).flatMap { line, code in
      let bytes = Array(line.utf8)
      let blanked = Array(code.utf8)
      return blanked.indices.filter { blanked[$0] == Ascii.quote }.map { start in
        String(decoding: bytes[(start + 1)...].prefix { $0 != Ascii.quote }, as: UTF8.self)
      }
    }
  }
}

extension SourceText {
  /// How many string literals begin before token `index`.
  fileprivate func quotes(before index: Int) -> Int {
    tokens[..<index].count { $0.text == "\"" }
  }
}
