package import Broker
import Glibc
import Hosts

/// Where the lines of a node's log go.
package typealias ServerLog = (LogLevel, String) -> Void

/// Lines of a log with their time, in the form that RabbitMQ uses:
/// `2026-12-01 13:27:18.123456+00:00 [info] connected with n2`.
package enum LogLine {
  /// The line for something that happens now; further lines of `text` are put behind the first.
  package static func now(_ level: LogLevel, _ text: String) -> String {
    self.text(level, text, unixNanoseconds: WallClock.unixNanoseconds())
  }

  /// The line for something that happened so many nanoseconds after 1970 (UTC).
  static func text(_ level: LogLevel, _ text: String, unixNanoseconds: Int64) -> String {
    var seconds = time_t(unixNanoseconds / 1_000_000_000)
    var parts = tm()
    gmtime_r(&seconds, &parts)
    let day = [Int(parts.tm_year) + 1900, Int(parts.tm_mon) + 1, Int(parts.tm_mday)]
      .map { digits($0, 2) }.joined(separator: "-")
    let time = [parts.tm_hour, parts.tm_min, parts.tm_sec]
      .map { digits(Int($0), 2) }.joined(separator: ":")
    let micros = digits(Int(unixNanoseconds / 1000 % 1_000_000), 6)
    let line = text.split(whereSeparator: \.isNewline).joined(separator: " / ")
    return "\(day) \(time).\(micros)+00:00 [\(level.rawValue)] \(line)"
  }

  private static func digits(_ number: Int, _ count: Int) -> String {
    let text = String(number)
    return String(repeating: "0", count: max(0, count - text.count)) + text
  }
}
