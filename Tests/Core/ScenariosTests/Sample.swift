import Foundation
import Harness
import TestSupport
import YAMLDocuments

@testable import Scenarios

/// Short texts of scenarios.
enum Sample {
  /// A scenario whose steps are these, each a mapping in braces.
  static func text(_ steps: [String], head: String = "") -> String {
    let lines = steps.map { "  - {\($0)}" }.joined(separator: "\n")
    return
      "name: sample\nsummary: A sample.\n\(head)\nsteps:\(steps.isEmpty ? " []" : "")\n\(lines)\n"
  }

  static func scenario(_ steps: [String], head: String = "") throws(DocumentError) -> Scenario {
    try Scenario(yaml: text(steps, head: head), file: "sample.yaml")
  }

  /// A step that cuts the first node off.
  static let cut = "at: 1s, fault: isolate, target: n1"

  /// A file of the project's documents.
  static func document(_ name: String) throws -> String {
    try ProjectFiles.text("docs/\(name)")
  }

  /// A fault of this kind with what it needs.
  static func fault(_ kind: FaultKind) -> String {
    let target = kind.form.aim == .nobody ? "" : ", target: \(Self.target(of: kind))"
    guard let parameter = kind.form.parameter else { return "fault: \(kind.rawValue)\(target)" }
    return "fault: \(kind.rawValue)\(target), \(parameter.rawValue): \(value(of: parameter))"
  }

  /// A target that suits a fault of this kind.
  static func target(of kind: FaultKind) -> String { kind.form.aim == .pair ? "[n1, n2]" : "n2" }

  /// A value of a parameter.
  static func value(of parameter: FaultParameter.Kind) -> String {
    switch parameter {
    case .conditions: "{delay: 10ms}"
    case .mirroring: "{replicas: 2}"
    case .queues: "quorum"
    case .step: "0"
    case .program: "1"
    case .function: "'a:b/1'"
    }
  }
}
