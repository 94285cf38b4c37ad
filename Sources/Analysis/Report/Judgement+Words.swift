import Harness
import Judging
import Operations

extension Finding? {
  /// `held`, `violated (97)`, `unknown`, `not tested`; a dash where nobody judged.
  var words: String {
    guard let finding = self else { return Readable.absent }
    guard finding.judgement == .violated, finding.violations > 0 else {
      return finding.judgement.reportedName
    }
    return "\(finding.judgement.name) (\(Readable.count(finding.violations)))"
  }

  /// The tone in which a judgement is shown; what is not required is never alarming.
  func tone(isRequired: Bool) -> Tone {
    switch self?.judgement {
    case .held: .good
    case .violated: isRequired ? .bad : .doubtful
    case .unknown: .doubtful
    case .notExercised, nil: isRequired ? .doubtful : .faint
    }
  }
}

extension Verdict {
  /// A symbol that can be told apart without colour.
  var symbol: String {
    switch self {
    case .valid: "✓"
    case .unknown: "?"
    case .invalid: "✗"
    }
  }

  /// The tone in which a verdict is shown.
  var tone: Tone {
    switch self {
    case .valid: .good
    case .unknown: .doubtful
    case .invalid: .bad
    }
  }
}
