import CanonicalJSON
import Environment
package import Harness
import Operations

/// Why an expectation cannot be read; the text says which term, what is wrong and what is possible.
package struct ExpectationError: Error, Hashable, Sendable, CustomStringConvertible {
  /// For people.
  package var description: String
}

extension Expectation {
  /// The expectation that `text` writes. It may also name the guarantees that a stored run has
  /// `declared`.
  package init(parsing text: String, declared: [Guarantee] = []) throws(ExpectationError) {
    terms = []
    for term in Self.termTexts(in: text) {
      terms.append(try ExpectationTerm(parsing: term, declared: declared))
    }
    if terms.isEmpty {
      throw ExpectationError(
        description: "the expectation is empty; write for example \"mirrored:lost>0 quorum:valid\"")
    }
  }

  /// Spaces separate terms, except around a comparison and inside a duration: `a:b < 1 min 30 s`.
  private static func termTexts(in text: String) -> [String] {
    var texts: [String] = []
    for word in text.split(whereSeparator: \.isWhitespace).map(String.init) {
      if let last = texts.last, !word.contains(byte: ":"), continues(last, with: word) {
        texts[texts.count - 1] += word
      } else {
        texts.append(word)
      }
    }
    return texts
  }

  private static func continues(_ term: String, with word: String) -> Bool {
    guard let end = term.last, let start = word.first else { return false }
    if end.isComparisonSign || start.isComparisonSign { return true }
    guard term.contains(where: \.isComparisonSign) else { return false }
    return end.isNumber ? start.isLetter && Duration(written: "1" + word) != nil : start.isNumber
  }
}

extension Character {
  fileprivate var isComparisonSign: Bool { "<>=!".contains(self) }
}

extension ExpectationTerm {
  private static let subjects: [(name: String, subject: Subject)] =
    QueueKind.allCases.map { ($0.rawValue, .kind($0)) } + [("run", .run), ("control", .control)]
  private static let measures =
    MeasureCatalogue.all.map(\.name) + ["recovery-heal-1", "recovery-start-3"]
    + LatencyFigure.named.map(\.name)
  private static let judgements = [
    Judgement.held, .violated, .unknown(""), .notExercised(""),
  ].map(\.expectedName)
  private static let verdicts = Verdict.allCases.map(\.rawValue)

  /// The term that `text` writes.
  init(parsing text: String, declared: [Guarantee] = []) throws(ExpectationError) {
    guard let parts = text.lowercased().cut(atFirst: ":") else {
      throw Self.error(
        text, "a term needs a ':', as in \"mirrored:lost>0\" or \"quorum:valid\"")
    }
    let name = QueueKind(written: parts.before)?.rawValue ?? parts.before
    guard let subject = Self.subjects.first(where: { $0.name == name })?.subject else {
      throw Self.error(
        text, Self.unknown("subject", name, among: Self.subjects.map(\.name)))
    }
    self.text = text
    self.subject = subject
    demand = try Self.demand(parts.after, of: subject, in: text, declared: declared)
  }

  private static func demand(
    _ claim: String, of subject: Subject, in text: String, declared: [Guarantee]
  ) throws(ExpectationError) -> Demand {
    if let verdict = Verdict(rawValue: claim) { return .verdict(verdict) }
    guard case .kind = subject else {
      throw error(text, unknown("verdict", claim, among: verdicts))
    }
    guard let sign = claim.firstIndex(where: \.isComparisonSign) else {
      if MeasureCatalogue.measure(MeasureKey(claim)) != nil {
        throw error(text, "\"\(claim)\" needs a comparison, as in \"\(claim)>0\"")
      }
      if LatencyFigure.named.contains(where: { $0.name == claim }) {
        throw error(text, "\"\(claim)\" needs a comparison, as in \"\(claim)<100ms\"")
      }
      throw error(text, unknown("verdict or measure", claim, among: verdicts + measures))
    }
    let name = String(claim[..<sign])
    let rest = claim[sign...]
    let symbol = String(rest.prefix(while: \.isComparisonSign))
    let value = String(rest.dropFirst(symbol.count))
    if let figure = LatencyFigure.named.first(where: { $0.name == name })?.figure {
      return try .latency(figure, relation(symbol, in: text), duration(value, in: text))
    }
    // A declared name does not hide a measure of the same name.
    let stored = judgements.contains(value) ? declared.first(where: { $0.rawValue == name }) : nil
    if let guarantee = Guarantee(rawValue: name) ?? stored {
      if symbol == Relation.equal.rawValue, judgements.contains(value) {
        return .judgement(guarantee, value)
      }
      throw error(
        text, "a guarantee is " + judgements.joined(separator: ", ") + ", as in \"\(name)=held\"")
    }
    guard let measure = MeasureCatalogue.measure(MeasureKey(name)) else {
      throw error(
        text, unknown("measure", name, among: measures + Guarantee.allCases.map(\.rawValue)))
    }
    return try .measure(
      measure.key, relation(symbol, in: text), number(value, of: measure, in: text))
  }

  private static func relation(
    _ symbol: String, in text: String
  ) throws(ExpectationError) -> Relation {
    guard let relation = Relation(rawValue: symbol) else {
      let known = Relation.allCases.map(\.rawValue).joined(separator: " ")
      throw error(text, "\"\(symbol)\" is not a comparison; use one of \(known)")
    }
    return relation
  }

  private static func duration(
    _ value: String, in text: String
  ) throws(ExpectationError) -> Duration {
    guard let duration = Duration(written: value) else {
      throw error(
        text,
        "\"\(value)\" is not a duration of at most 292 years; write for example "
          + Duration.writtenForms)
    }
    return duration
  }

  /// A whole number; for a time with its unit, in nanoseconds.
  private static func number(
    _ value: String, of measure: ReportedMeasure, in text: String
  ) throws(ExpectationError) -> Int64 {
    switch measure.unit {
    case .count:
      let digits = value.prefix { $0 == "-" || ("0"..."9").contains($0) }
      let unit = String(value.dropFirst(digits.count))
      guard let number = Int64(digits) else {
        throw error(text, "\"\(value)\" is not an integer")
      }
      if unit.isEmpty { return number }
      throw error(text, "\(measure.name) is a count; write it without \"\(unit)\"")
    case .time: return try duration(value, in: text).nanoseconds
    }
  }

  private static func unknown(_ what: String, _ name: String, among names: [String]) -> String {
    "unknown \(what) \"\(name)\"" + NearestName.suggestion(for: name, among: names)
      + "; known: " + names.joined(separator: ", ")
  }

  private static func error(_ term: String, _ problem: String) -> ExpectationError {
    ExpectationError(description: "invalid expectation \"\(term)\": \(problem)")
  }
}
