extension ScenarioLibrary {
  static let generated = """
    name: generated
    summary: Draw a few behaviours for each queue, and six faults with calm periods between.
    include-mirrored: true
    workload: generated
    queues: 8
    claim-liveness: true
    deadlines: {drain: 25s}
    tail: 5s
    draw-faults: 6
    steps: []
    """
}
