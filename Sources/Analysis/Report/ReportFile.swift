import Environment
import Judging

/// A file that a report points to.
package struct ReportFile: Hashable, Sendable {
  /// Its path.
  package var path: String
  /// What is in it, in a few words.
  package var about: String

  /// A file.
  package init(_ path: String, about: String) {
    self.path = path
    self.about = about
  }
}

extension RunIdentity {
  /// The seed as people type it, and as it stands in the name of the run's directory.
  package var seedText: String { String(seed) }

  /// By which plan and history the run can be told from others, as far as they are known.
  var digests: [(name: String, value: String)] {
    [("plan digest", planDigest), ("history sha256", historyDigest)].filter { !$0.1.isEmpty }
  }

  /// Nil if the history has no date, as simulated and imported ones do not.
  package var startText: String? {
    startedAtUnixNanoseconds == 0 ? nil : Readable.time(unixNanoseconds: startedAtUnixNanoseconds)
  }

  /// The system in a sentence.
  package var systemText: String { Self.systemText(system) }

  /// The same for a stored `system`, in which Stoat's own broker has its program's name.
  package static func systemText(_ system: String) -> String {
    if system.hasPrefix("stoat-node ") { return "the embedded broker" }
    return system.hasPrefix("simulated ") ? "the simulator" : system
  }

  /// Nil unless the system is Stoat's own broker.
  var disclaimer: String? {
    systemText == system ? nil : "This ran on \(systemText); it is not evidence about RabbitMQ."
  }

  /// Name and version of the system, as files store it.
  package var system: String {
    Readable.printable(systemVersion.isEmpty ? systemName : "\(systemName) \(systemVersion)")
  }
}

extension Instant {
  /// The time since the run's origin, as in the history.
  var offsetText: String { Readable.offset(self - .zero) }
}
