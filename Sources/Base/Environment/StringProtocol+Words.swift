extension StringProtocol {
  /// The text without leading and trailing white space, no-break spaces included.
  package var trimmingSpace: String {
    var scalars = Array(String(self).unicodeScalars).drop { $0.properties.isWhitespace }
    while scalars.last?.properties.isWhitespace == true { scalars.removeLast() }
    return String(String.UnicodeScalarView(scalars))
  }

  /// The runs of text between white space, no-break spaces and line ends included.
  package var spaceSeparatedWords: [String] {
    Array(String(self).unicodeScalars).split { $0.properties.isWhitespace }.map {
      String(String.UnicodeScalarView($0))
    }
  }

  /// The items of a list with commas or spaces between them: `a, b` and `a b` are `a,b`.
  package var listItems: [String] {
    fields(separatedBy: ",").flatMap { $0.spaceSeparatedWords }
  }
}
