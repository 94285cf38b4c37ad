package import CanonicalJSON

/// How much may wait on a link between two nodes before Erlang calls the link busy (`+zdbbl`). Ra
/// does not wait for a busy link, but drops what it cannot send.
package struct DistributionBuffer: Hashable, Sendable {
  /// What Erlang accepts.
  package static let range = 1...2_097_151
  private static let formatVersion = 1

  package let kibibytes: Int

  package init(kibibytes: Int) { self.kibibytes = kibibytes }
}

extension DistributionBuffer: JSONRecord {
  package static let codec = JSONCodec<Self>.object(isStrict: true) { field in
    _ = try field(
      "format_version", { _ in formatVersion }, .integer(in: formatVersion...formatVersion))
    return try Self(kibibytes: field("kibibytes", \.kibibytes, .integer(in: range)))
  }
}
