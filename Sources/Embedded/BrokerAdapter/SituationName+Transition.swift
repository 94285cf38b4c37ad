package import Broker
package import Harness

extension SituationName {
  /// `tornTail` is `torn-tail`.
  package init(_ transition: Transition) {
    let words = String(describing: transition).map { letter in
      letter.isUppercase ? "-" + letter.lowercased() : String(letter)
    }
    self.init(words.joined())
  }
}
