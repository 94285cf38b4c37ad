extension ScenarioLibrary {
  /// What a cluster does when it is left alone.
  static let noFault = [
    """
    name: none
    summary: No faults; used for the control run.
    tail: 10s
    steps: []
    expect: "run:valid"
    """
  ]
}
