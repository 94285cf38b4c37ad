/// The configuration of one destination, before defaults and the expansion of tokens.
struct ConfigValues {
  /// The arguments of each keyword, which is in lower case. `hostname` is expanded.
  var arguments: [String: [String]] = [:]
  /// Settings that the reader had to skip.
  var skipped: [UnsupportedSetting] = []
  /// The keywords whose paths the reader may have expanded already.
  var possiblyExpanded: Set<String> = []

  /// The keywords whose lines add up; for all others the first line wins.
  static let cumulative: Set<String> = ["identityfile", "certificatefile"]

  func first(_ keyword: String) -> String? { arguments[keyword]?.first }

  /// The arguments without `none`; nil if the keyword is not set.
  func list(_ keyword: String) -> [String]? {
    arguments[keyword]?.filter { $0.lowercased() != "none" }
  }
}
