import Environment

/// Rewords the prose that histories and results store, for display.
///
/// The stored phrases cannot change: they are part of the history's bytes, which the simulator's
/// digests cover, and the reader of history format 1 parses them.
package enum StoredDetail {
  private static let phrases: [(stored: String, shown: String)] = [
    ("several nodes lead it", "multiple leaders"),
    ("mirrors that lack messages", "unsynchronised mirrors"),
    ("(lacks messages)", "(unsynchronised)"),
    ("proved twice on all nodes", "confirmed empty by two polls of all nodes"),
    ("not everybody could be asked", "could not poll every node"),
    ("the cluster was not well", "the cluster was unhealthy"),
    ("process there", "process running"),
    ("nothing known", "state unknown"),
    ("the process stood still", "paused"),
    ("the process ran", "running"),
    ("the process was not there", "no process"),
    ("before it stood still", "previously paused"),
    ("before it ran", "previously running"),
    ("before it was not there", "previously no process"),
    ("pieces held back", "chunks delayed"),
    ("pieces waited for the limit", "chunks throttled"),
    ("packets doubled", "packets duplicated"),
    ("led by nobody", "led by no node"),
    (", by nobody", ", by no node"),
    ("the evidence of fault", "the verification of fault"),
    (" plain queue", " classic queue"),
    ("in another way, which this would end:", "differently, and this step would undo that:"),
    ("the broker refused it with a negative confirm", "the broker nacked it"),
    ("no answer came in time", "timed out waiting for a reply"),
  ]

  /// `text` in the terms of RabbitMQ and Jepsen.
  package static func reworded(_ text: String) -> String {
    var shown = text
    for phrase in phrases where shown.contains(bytes: phrase.stored) {
      shown = shown.replacing(phrase.stored, with: phrase.shown)
    }
    return shown
  }
}

extension FaultEvent {
  /// `detail` as users read it.
  package var displayDetail: String { StoredDetail.reworded(detail) }
}

extension BrokerEvent {
  /// `detail` as users read it. Lines of a broker's log are quoted unchanged.
  package var displayDetail: String { kind == .logged ? detail : StoredDetail.reworded(detail) }
}
