import Glibc

/// Dates in UTC.
package enum CalendarDay {
  /// The day as `yyyy-mm-dd`.
  package static func text(unixSeconds: Int) -> String {
    var time = time_t(unixSeconds)
    var parts = tm()
    gmtime_r(&time, &parts)
    func padded(_ number: Int32) -> String { (number < 10 ? "0" : "") + String(number) }
    return "\(parts.tm_year + 1900)-\(padded(parts.tm_mon + 1))-\(padded(parts.tm_mday))"
  }
}
