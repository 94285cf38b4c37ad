package import Environment
import Features

/// Whether an Erlang version suits a RabbitMQ version.
///
/// Source: the compatibility matrix at https://www.rabbitmq.com/docs/which-erlang. Its upper bounds
/// are compared by major version only.
package enum ErlangCompatibility: Hashable, Sendable {
  /// Within the matrix, or a version is not known.
  case supported
  /// Outside the matrix, but nodes may well run; with the reason.
  case unsupported(String)
  /// Of an older major version than any release of the series runs on; with the reason.
  case tooOld(String)

  /// From which RabbitMQ release on a row applies, the oldest Erlang, and the newest major version.
  private static let matrix: [(since: BrokerRelease, oldest: [Int], newest: Int)] = [
    ([3, 8], [21, 3], 22), ([3, 8, 4], [21, 3], 23), ([3, 8, 9], [22, 3], 23),
    ([3, 8, 16], [23, 2], 24), ([3, 9, 15], [23, 3], 24), ([3, 9, 22], [24, 2], 24),
    ([3, 9, 28], [24, 3, 4, 2], 25), ([3, 10], [23, 2], 24), ([3, 10, 5], [23, 2], 25),
    ([3, 10, 8], [24, 2], 25), ([3, 10, 14], [24, 3], 25), ([3, 10, 19], [24, 3, 4, 8], 25),
    ([3, 11], [25], 25), ([3, 12], [25], 26), ([3, 13], [26], 26), ([4, 0], [26, 2], 26),
    ([4, 0, 4], [26, 2], 27), ([4, 2, 9], [27], 27), ([4, 3], [26, 2], 27), ([4, 3, 3], [27], 27),
    ([4, 3, 6], [27], 28), ([4, 3, 7], [27], 29),
  ]

  /// Later series than this have no known upper bound.
  private static let lastSeries: BrokerRelease = [4, 3]

  init(rabbitMQ: String, erlang: String) {
    let release = BrokerRelease(numbersIn: rabbitMQ)
    let series = release.series
    let found = Self.numbers(of: erlang)
    guard let major = found.first,
      let row = Self.matrix.last(where: { $0.since <= release }),
      let first = Self.matrix.last(where: { $0.since <= series })
    else {
      self = .supported
      return
    }
    let needs = "needs Erlang \(Self.text(of: row.oldest)) or later"
    if major < first.oldest[0] {
      self = .tooOld("RabbitMQ \(series) \(needs)")
    } else if found.lexicographicallyPrecedes(row.oldest) {
      self = .unsupported("RabbitMQ \(rabbitMQ) \(needs)")
    } else if major > row.newest, series <= Self.lastSeries {
      self = .unsupported("RabbitMQ \(rabbitMQ) supports Erlang up to \(row.newest)")
    } else {
      self = .supported
    }
  }

  /// The major Erlang versions that a release supports, e.g. `26` or `25 to 26`; nil if unknown.
  package static func majorVersions(for rabbitMQ: String) -> String? {
    let release = BrokerRelease(numbersIn: rabbitMQ)
    guard let row = matrix.last(where: { $0.since <= release }) else {
      return nil
    }
    let oldest = row.oldest[0]
    if release.series > lastSeries { return "\(oldest) or later" }
    return oldest == row.newest ? "\(oldest)" : "\(oldest) to \(row.newest)"
  }

  /// The numbers of Erlang's version before any suffix.
  private static func numbers(of version: String) -> [Int] {
    version.prefix(while: { $0.isNumber || $0 == "." }).fields(separatedBy: ".")
      .compactMap { Int($0) }
  }

  private static func text(of numbers: [Int]) -> String {
    numbers.map { "\($0)" }.joined(separator: ".")
  }
}

extension RabbitMQInstallation {
  package var erlangCompatibility: ErlangCompatibility {
    ErlangCompatibility(rabbitMQ: version, erlang: erlangVersion)
  }

  /// Throws `unavailable` if Erlang is certainly too old. `host` names another host than this one.
  package func checkErlang(on host: String? = nil) throws(SystemFailure) {
    guard case .tooOld(let reason) = erlangCompatibility else { return }
    let place = host.map { " on \($0)" } ?? ""
    throw SystemFailure(
      .unavailable,
      "\(reason), but \(erlangRoot)\(place) has Erlang \(erlangVersion). Install a newer Erlang "
        + "and put its erl first in PATH, or use stoat rabbitmq install, which includes Erlang.")
  }
}
