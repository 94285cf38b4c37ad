/// The definition of a guarantee that a program adds. Runs store it, so that any program can name
/// and describe the guarantee.
package struct AddedGuarantee: Hashable, Sendable {
  /// What a valid name looks like, for messages.
  package static let nameRule =
    "at most 64 lowercase letters, digits and hyphens, beginning with a letter"

  /// The longest promise or violation sentence.
  package static let maximumTextBytes = 500

  /// The name on the command line and in files.
  package var name: String
  /// What it promises, as a clause.
  package var promise: String
  /// A sentence about one violation; `#` stands for the number.
  package var violation: String
  /// A sentence about several violations.
  package var violations: String

  /// Whether a guarantee, checker or workload may have this name. Names appear in file names,
  /// patterns and expectations.
  package static func isValidName(_ name: String) -> Bool {
    let letters = UInt8(ascii: "a")...UInt8(ascii: "z")
    let digits = UInt8(ascii: "0")...UInt8(ascii: "9")
    guard let first = name.utf8.first, letters.contains(first), name.utf8.count <= 64 else {
      return false
    }
    return name.utf8.allSatisfy {
      letters.contains($0) || digits.contains($0) || $0 == UInt8(ascii: "-")
    }
  }

  var facts: GuaranteeFacts {
    // A checker that finds a violation in an excerpt may only be missing what would excuse it.
    let reason = "an added checker may depend on any event"
    return GuaranteeFacts(
      promise: Self.oneLine(promise), violation: Self.oneLine(violation), Self.oneLine(violations),
      excerpt: ExcerptRules(.none, reducing: .nothing(reason)))
  }

  /// The text may come from a stored run, and goes to terminals.
  private static func oneLine(_ text: String) -> String {
    let scalars = text.unicodeScalars.map { scalar -> Unicode.Scalar in
      let category = scalar.properties.generalCategory
      return category == .control || category == .format ? " " : scalar
    }
    return String(String.UnicodeScalarView(scalars))
  }
}
