package import Harness
package import Operations

/// Arrays that are indexed by a number from the history, and grow with the highest.
extension Array {
  /// Appends `filler` until there is an element at `place`.
  @inline(__always)
  @inlinable package mutating func extend(
    through place: Int, with filler: @autoclosure () -> Element
  ) {
    if place >= count { append(contentsOf: repeatElement(filler(), count: place + 1 - count)) }
  }

  /// The place of a session, up to which the array is extended with `filler`.
  package mutating func place(
    of session: SessionID, adding filler: @autoclosure () -> Element
  ) throws(CheckerFailure) -> Int {
    let place = Int(session.rawValue)
    guard place < HistoryIndex.maximumSession else { throw HistoryIndex.sessionLimitFailure(place) }
    extend(through: place, with: filler())
    return place
  }
}
