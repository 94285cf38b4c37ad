import Environment
import YAMLDocuments

/// Renders a rabbitmq.conf that is a Helm template, as far as it uses `.Values` and conditions.
struct HelmTemplate {
  private typealias Block = (row: String, isActive: Bool?, wasActive: Bool?)

  /// The most bytes that references may add to one template.
  private static let expansionLimit = 1 << 20
  private static let depthLimit = 32

  private let lookup: HelmExpression.Lookup
  private var blocks: [Block] = []
  private var expansion = 0

  init(lookup: @escaping HelmExpression.Lookup) { self.lookup = lookup }

  /// Keeps the line numbers. A setting that cannot be rendered is an error if `isStrict` or if the
  /// plan depends on it, and is dropped without a warning if test nodes would not get it anyway.
  mutating func render(_ template: NamedText, isStrict: Bool, warnings: inout [String])
    throws(DocumentError) -> NamedText
  {
    var rows = template.text.textLines
    for (index, row) in rows.enumerated() {
      func failure(_ problem: String, key: String = "") -> DocumentError {
        DocumentError(
          file: template.name, line: template.line(index + 1), path: key.isEmpty ? nil : key,
          problem: problem + "; pass the output of helm template")
      }
      rows[index] = ""
      let code = row.trimmingSpace
      guard blocks.count <= Self.depthLimit else {
        throw failure("conditions are nested more than \(Self.depthLimit) deep")
      }
      if code.isEmpty || code.hasBytePrefix("#") || follow(code)
        || blocks.contains(where: { $0.isActive == false })
      {
        continue
      }
      guard let filled = fill(row) else {
        throw failure("its references expand to more than \(ByteSize.written(Self.expansionLimit))")
      }
      let undecided = blocks.last { $0.isActive == nil }?.row
      guard let open = TemplateMarker.occurs(in: filled) ? filled : undecided else {
        rows[index] = filled
        continue
      }
      let key = String(filled.trimmingSpace.prefix { !"={ ".contains($0) })
      if KeyRules.reason(for: key) != nil || (key.isEmpty && code.contains("extraConfiguration")) {
        continue
      }
      let placeholder = TemplateMarker.placeholder(in: String(open.prefix(1_000))) ?? ""
      let error = failure("cannot render the placeholder \(placeholder)", key: key)
      if isStrict || ClusterSettings.owns(confKey: key) { throw error }
      warnings.append(error.description)
    }
    var rendered = template
    rendered.text = rows.joined(separator: "\n")
    return rendered
  }

  /// Whether `row` is only a control action, a comment or an assignment.
  private mutating func follow(_ row: String) -> Bool {
    guard row.hasBytePrefix("{{"), let action = TemplateMarker.enclosed(in: row, "{{", "}}"),
      row == "{{\(action)}}"
    else { return false }
    let words = HelmExpression.words(of: action)
    switch words.first {
    case "if", "with", "range":
      let holds = HelmExpression.value(of: words.dropFirst(), lookup: lookup)?.isTrue
      blocks.append((row, holds, holds))
    case "else":
      let wasActive = blocks.popLast()?.wasActive
      let holds =
        words.count == 1
        ? true : HelmExpression.value(of: words.dropFirst(2), lookup: lookup)?.isTrue
      if wasActive == true || holds == false {
        blocks.append((row, false, wasActive))
      } else {
        blocks.append((row, wasActive == nil ? nil : holds, wasActive == nil ? nil : holds))
      }
    case "end": _ = blocks.popLast()
    default:
      return words.contains(":=") || words.contains("=") || words.first?.hasBytePrefix("/*") == true
    }
    return true
  }

  /// Replaces the references that have a value; nil beyond `expansionLimit`.
  private mutating func fill(_ row: String) -> String? {
    let pieces = row.split(separator: "}}", omittingEmptySubsequences: false)
    var filled = ""
    for piece in pieces.dropLast() {
      guard let start = piece.lastIndex(of: "{"), piece[..<start].last == "{",
        let text = HelmExpression.value(
          of: HelmExpression.words(of: piece[start...].dropFirst())[...], lookup: lookup)?.text
      else {
        filled += piece + "}}"
        continue
      }
      expansion += text.utf8.count
      guard expansion <= Self.expansionLimit else { return nil }
      filled +=
        text.isEmpty || text.contains(byte: "\n") ? piece + "}}" : piece[..<start].dropLast() + text
    }
    return filled + (pieces.last ?? "")
  }
}
