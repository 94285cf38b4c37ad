import Environment
import Operations

extension RunTimeline {
  /// Why clients had less time than planned to put anything to the test; nil if they had it. A run
  /// that ended in its load phase has another reason to be doubted.
  package func doubt(aboutLoad planned: Duration) -> String? {
    guard let load = phases.first(where: { $0.phase == .load }), let end = load.to else {
      return nil
    }
    let length = end - load.from
    guard length < planned * 9 / 10 else { return nil }
    return "the load phase took \(Readable.duration(length)) instead of "
      + Readable.duration(planned)
  }
}
