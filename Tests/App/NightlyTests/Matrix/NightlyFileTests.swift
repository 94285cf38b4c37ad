import Program
import Operations
import Scenarios
import Testing

@testable import Nightly

@Suite struct NightlyFileTests {
  static let expansions: [(String, [String])] = [
    (
      "{nodes: [3, 5], system: [a, b]}",
      [
        "--nodes 3 --system a", "--nodes 3 --system b", "--nodes 5 --system a",
        "--nodes 5 --system b",
      ]
    ),
    ("{nodes: 3, Net_Tick: 2s}", ["--nodes 3 --net-tick 2s"]),
    ("{schedule: Kill_Leader}", ["--scenario kill-leader"]),
    ("{scenario: 'losing,kill-all'}", ["--scenario losing", "--scenario kill-all"]),
    ("{rabbitmq: [4.10, 4.1]}", ["--rabbitmq 4.10", "--rabbitmq 4.1"]),
    (
      "{kinds: [[quorum], [mirrored, quorum]]}",
      ["--queue-types quorum", "--queue-types mirrored,quorum"]
    ),
    ("{nodes: [null, -1]}", ["", "--nodes=-1"]),
    ("{khepri: [true, false]}", ["--khepri", ""]),
    ("{resend: [true, false, null]}", ["--resend", "--no-resend", ""]),
    ("{plant-bug: [[], [M1, M2]]}", ["", "--plant-bug M1 --plant-bug M2"]),
    ("{set: [{b: 2, a: 1}, c=3]}", ["--set a=1 --set b=2", "--set c=3"]),
    ("{set: {a: [1, 2], b: 3}}", ["--set a=1 --set b=3", "--set a=2 --set b=3"]),
    ("{set: {a: [1, 2], b: 3}, exclude: [{set: {a: 1}}]}", ["--set a=2 --set b=3"]),
    ("{scenario: [a.yaml, /b.yaml]}", ["--scenario /srv/ci/a.yaml", "--scenario /b.yaml"]),
    ("{hosts: ./lab/hosts}", ["--hosts /srv/ci/lab/hosts"]),
    ("{include: [{nodes: 3}, {nodes: 5}]}", ["--nodes 3", "--nodes 5"]),
    ("{nodes: [3, 5], exclude: {nodes: 5}}", ["--nodes 3"]),
    ("{nodes: [3], exclude: [{nodes: 3}], include: [{nodes: 3}]}", ["--nodes 3"]),
    (
      "{nodes: 3, include: {scenario: [losing, kill-all]}}",
      ["--nodes 3 --scenario losing", "--nodes 3 --scenario kill-all"]
    ),
  ]

  @Test(arguments: expansions)
  func axesExpand(matrix: String, expected: [String]) throws {
    #expect(try MatrixFiles.cells("matrix: \(matrix)") == expected)
  }

  @Test func includeExtendsMatchingCellsAndOtherwiseAddsOne() throws {
    let yaml = """
      options: {kinds: quorum}
      matrix:
        nodes: [3, 5]
      include:
        - {system: a}
        - {nodes: 5, system: b, kinds: null}
        - {nodes: 7}
        - {nodes: 7, system: c}
      """
    let expected = [
      "--queue-types quorum --nodes 3 --system a", "--nodes 5 --system b",
      "--queue-types quorum --nodes 7",
      "--queue-types quorum --nodes 7 --system c",
    ]
    #expect(try MatrixFiles.cells(yaml) == expected)
  }

  static let sharedMaps: [(String, [String])] = [
    ("{set: {b: [3, 4]}}", ["--set a=1 --set b=3", "--set a=1 --set b=4"]),
    ("{nodes: 3, include: {set: {c: 3}}}", ["--set a=1 --set b=2 --set c=3 --nodes 3"]),
    ("{nodes: 3, include: {set: null}}", ["--nodes 3"]),
  ]

  @Test(arguments: sharedMaps)
  func aCellsMapExtendsTheSharedOne(matrix: String, expected: [String]) throws {
    #expect(try MatrixFiles.cells("options: {set: {a: 1, b: 2}}\nmatrix: \(matrix)") == expected)
  }

  @Test func optionsWithoutAMatrixAreOneCell() throws {
    #expect(try MatrixFiles.cells("options: {nodes: 3}") == ["--nodes 3"])
  }

  @Test func allIsEveryLibraryScenarioWithFaults() throws {
    let file = try MatrixFiles.file("matrix: {scenario: all, exclude: [{scenario: losing}]}")
    let values = try file.combinations(options: MatrixFiles.options).compactMap { $0["scenario"] }
    let expected = ScenarioLibrary.portable.map(\.name).filter { $0 != "none" && $0 != "losing" }
    #expect(values.map(\.shown) == expected)
    #expect(values.allSatisfy { $0.isOptional })
  }

  static let seeds: [(String, NightlyFile.Seeds?)] = [
    ("jobs: 1", nil), ("seeds: 2", .fresh(2)), ("seeds: '2'", .fresh(2)),
    ("seeds: [2]", .fixed([2])), ("seeds: 1..3", .fixed([1, 2, 3])),
    ("seeds: [0x10, 5..6]", .fixed([16, 5, 6])), ("options: {seed: 7}", .fixed([7])),
  ]

  @Test(arguments: seeds)
  func seedsAreACountOrAList(line: String, expected: NightlyFile.Seeds?) throws {
    #expect(try MatrixFiles.file("\(line)\nmatrix: {nodes: 3}").seeds == expected)
  }

  @Test func aSeedAxisGivesFixedSeeds() throws {
    let yaml = "matrix: {nodes: 3, seed: [4, 9]}"
    #expect(try MatrixFiles.file(yaml).seeds == NightlyFile.Seeds.fixed([4, 9]))
    #expect(try MatrixFiles.cells(yaml) == ["--nodes 3"])
  }

  @Test func settingsAndAcceptedFindingsAreRead() throws {
    let file = try MatrixFiles.file(
      """
      budget: 10m
      jobs: 2
      keep_nights: 14
      matrix: {scenario: losing}
      accepted:
        - {queue_type: Classic, guarantee: at_least_once, schedule: losing, reason: Known.,
           expires: 2028-02-29, finding: 00ABCDEF}
      """)
    var expected = AcceptedFinding(reason: "Known.")
    expected.queueType = .plain
    expected.guarantee = "at-least-once"
    expected.settings = [Cell.Setting("scenario", "losing")]
    expected.expires = "2028-02-29"
    expected.finding = "00abcdef"
    #expect(file.accepted == [expected])
    #expect(file.budget == Duration.seconds(600))
    #expect(file.jobs == 2)
    #expect(file.retention.nights == 14)
    #expect(file.unmatchedAcceptances(among: [sampleCell("losing")]).isEmpty)
    #expect(file.unmatchedAcceptances(among: [sampleCell("kill-all")]).count == 1)
  }

  @Test func valuesAreShownWithoutCredentials() throws {
    let file = try MatrixFiles.file("matrix: {attach: [['amqp://u:secret@a', 'u:secret@b']]}")
    let value = try file.combinations(options: MatrixFiles.options).first?["attach"]
    #expect(value?.shown == "amqp://a:5672,(an address)")
  }

  /// The third line of a file, and a part of its error.
  static let mistakes: [(String, String)] = [
    ("budgte: 1h", "did you mean \"budget\""), ("budget: 10", "nightly.budget"),
    ("jobs: 0", "from 1 to"), ("seeds: 0", "a count"), ("seeds: 3..1", "descends"),
    ("seeds: [1, 1]", "twice"), ("  nodse: [3]", "did you mean \"nodes\""),
    ("  kinds: []", "at least one value"), ("  khepri: maybe", "true or false"),
    ("  kinds: {a: b}", "not a map"), ("  hosts: '-'", "standard input"),
    ("  scenario: kil-leader", "did you mean \"kill-leader\""), ("  repeat: 2", "set seeds"),
    ("  budget: 1h", "top level"), ("  runs-directory: x", "--store"),
    ("  one-cluster: true", "reuses"), ("  quiet: true", "terminal"),
    ("options: {nodes: 1}", "both options and matrix"),
    ("options: {scenario: losing, schedule: losing}", "each option once"),
    ("include: [{seed: 1}]", "same seeds"), ("include: [{}]", "at least one option"),
    ("exclude: [{node: 3}]", "did you mean \"nodes\""), ("exclude: [{nodes: 4}]", "not a value"),
    ("exclude: [{system: a}]", "not an axis"), ("accepted: [{guarantee: integrity}]", "reason"),
    ("accepted: [{reason: x}]", "every finding"),
    ("accepted: [{crash: a, scenario: null, reason: x}]", "remove the key"),
    ("accepted: [{crash: a, guarantee: null, reason: x}]", "remove the key"),
    ("exclude: [{nodes: [3, 5]}]", "one entry per value"),
    ("accepted: [{guarantee: at-lest-once, reason: x}]", "did you mean \"at-least-once\""),
    ("accepted: [{guarante: integrity, reason: x}]", "did you mean \"guarantee\""),
    ("accepted: [{finding: abc, reason: x}]", "eight"),
    ("accepted: [{crash: a, reason: x, expires: 2027-02-29}]", "yyyy-mm-dd"),
    ("accepted: [{crash: a, reason: x, expires: 1.3.2027}]", "yyyy-mm-dd"),
  ]

  @Test(arguments: mistakes)
  func aMistakeIsReportedWithItsLine(line: String, expected: String) throws {
    let failure = try #require(MatrixFiles.failure("matrix:\n  nodes: [3, 5]\n\(line)\n"))
    #expect(failure.status == ExitStatus.corrupt)
    #expect(failure.message.hasPrefix("/srv/ci/night.yaml:3: "))
    #expect(failure.message.contains(expected))
  }

  @Test func emptyAndOversizedMatricesAreRefused() {
    let many = "[" + (1...40).map { "\($0)" }.joined(separator: ", ") + "]"
    let cases: [(String, String)] = [
      ("", "empty"), ("matrix:", "empty"), ("matrix: {nodes: 3, exclude: {nodes: 3}}", "every"),
      ("matrix: {nodes: \(many), kinds: \(many)}", "1600 cells"),
      ("matrix: {nodes: \(many), kinds: \(many), system: \(many)}", "combinations"),
      ("seeds: 10000\nmatrix: {nodes: \(many)}", "400000 runs"),
    ]
    for (yaml, expected) in cases {
      #expect(MatrixFiles.failure(yaml)?.message.contains(expected) == true, "\(yaml)")
    }
  }
}
