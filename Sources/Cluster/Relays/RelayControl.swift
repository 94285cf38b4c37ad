import Environment
package import Hosts

/// A controller's view of a running relay, on whatever host: each call connects, sends commands and
/// waits for their answers, so that it works on whichever relay has the path, also after a
/// controller died.
///
/// Throws `unreachable`, `timedOut`, `garbled`, or what the relay refused with.
package struct RelayControl: Sendable {
  /// The host on which it runs.
  package let host: any Host
  /// The path of the control socket.
  package let path: String
  /// How long one connection may take.
  package let timeout: Duration

  /// So many commands go over one connection: between two the relay carries bytes.
  private static let mostAtOnce = 16

  /// A view of the relay at `path`; nothing is connected yet.
  package init(on host: any Host, path: String, timeout: Duration = .seconds(5)) {
    self.host = host
    self.path = path
    self.timeout = timeout
  }

  /// Sends commands and returns the lines of each answer, the `ok` line last. They are carried out
  /// in their order; the first refusal is thrown, and some that follow it may be done all the same.
  @discardableResult
  package func send(_ commands: [RelayCommand]) async throws(RelayError) -> [[String]] {
    var answers: [[String]] = []
    var rest = commands.map(\.line)[...]
    while !rest.isEmpty {
      answers += try await exchange(Array(rest.prefix(Self.mostAtOnce)))
      rest = rest.dropFirst(Self.mostAtOnce)
    }
    return answers
  }

  /// Makes every link of `topology`; links that exist already stay. Throws `addressInUse` if
  /// something listens at the address of one.
  package func install(_ topology: NetworkTopology) async throws(RelayError) {
    try await send(topology.links.map { .link($0) })
  }

  /// Cuts `directions` at one moment.
  package func cut(
    _ directions: [Direction], mode: CutMode = .physical
  ) async throws(RelayError) {
    if !directions.isEmpty { try await send([.cut(directions, mode)]) }
  }

  /// Ends the cuts of `directions` at one moment; what they held is delivered. Returns what the
  /// relay could prove about them before.
  @discardableResult
  package func heal(_ directions: [Direction]) async throws(RelayError) -> [FlowEvidence] {
    try await evidence(about: directions, before: .heal(directions))
  }

  /// Shapes `directions` from one moment on; a shape that a direction has already goes on as it is,
  /// another one is replaced.
  package func shape(
    _ directions: [Direction], _ shape: LinkShape
  ) async throws(RelayError) {
    if !directions.isEmpty { try await send([.shape(directions, shape)]) }
  }

  /// Ends the shapes of `directions` at one moment; what they held is delivered at once. Returns
  /// what the relay could prove about them before.
  @discardableResult
  package func unshape(_ directions: [Direction]) async throws(RelayError) -> [FlowEvidence] {
    try await evidence(about: directions, before: .unshape(directions))
  }

  /// Ends every cut, every silence and every shape.
  package func healAll() async throws(RelayError) {
    try await send([.healAll])
  }

  /// Treats `node` as a host without power: nothing from it, nothing to it, no end of stream.
  package func silence(_ node: String) async throws(RelayError) {
    try await send([.silence(node)])
  }

  /// Ends the silence of `node`; its connections from before are reset, and what they held is gone.
  package func revive(_ node: String) async throws(RelayError) {
    try await send([.revive(node)])
  }

  /// Resets every connection of the links with these names at both ends, and returns how many there
  /// were.
  @discardableResult
  package func resetConnections(of names: [String]) async throws(RelayError) -> Int {
    var count = 0
    for answer in try await send(names.map { .reset(link: $0) }) {
      count += try Fields(answer.last ?? "").number("connections") as Int
    }
    return count
  }

  /// The state of the relay and of every link; starts the next period of `loopLag`.
  package func status() async throws(RelayError) -> RelayStatus {
    try RelayStatus(lines: try await send([.status]).first ?? [])
  }

  /// What the relay can prove about each of `directions` now.
  package func probe(_ directions: [Direction]) async throws(RelayError) -> [FlowEvidence] {
    try await evidence(about: directions, before: nil)
  }

  /// Who answers at the path.
  package func identity() async throws(RelayError) -> RelayIdentity {
    try RelayIdentity(Fields(try await send([.identity]).first?.last ?? ""))
  }

  /// Ends the relay and all its connections; what cut or shaped
  /// links still hold is lost, so heal before.
  package func shutdown() async throws(RelayError) {
    try await send([.shutdown])
  }

  private func evidence(
    about directions: [Direction], before end: RelayCommand?
  ) async throws(RelayError) -> [FlowEvidence] {
    // Without directions a heal would be that of all.
    if directions.isEmpty { return [] }
    let answers = try await send(directions.map { .probe($0) } + (end.map { [$0] } ?? []))
    var found: [FlowEvidence] = []
    for answer in answers.prefix(directions.count) {
      found.append(try FlowEvidence(line: answer.last ?? ""))
    }
    return found
  }
}

extension RelayControl {
  /// One connection: these commands and their answers.
  private func exchange(_ lines: [String]) async throws(RelayError) -> [[String]] {
    if let long = lines.first(where: { $0.utf8.count > RelayCommand.longestLine }) {
      throw RelayError(
        .badRequest, "the command is too long for the TCP proxy: \(Self.short(long))")
    }
    let request = lines.flatMap { Array($0.utf8) + [UInt8(ascii: "\n")] }
    let bytes: [UInt8]
    do throws(SystemFailure) {
      bytes = try await host.exchange(request, with: .unix(path), until: .hangUp, timeout: timeout)
    } catch {
      throw unanswered(Self.short(lines[0]), error)
    }
    let answers = try answers(in: bytes)
    guard answers.count >= lines.count else {
      throw RelayError(
        .unreachable,
        "the TCP proxy at \(path)\(host.onName) disconnected without answering "
          + "'\(Self.short(lines[answers.count]))'")
    }
    return answers
  }

  /// The lines of each answer; throws the first that is an error.
  private func answers(in bytes: [UInt8]) throws(RelayError) -> [[String]] {
    var answers: [[String]] = []
    var open: [String] = []
    let newline = UInt8(ascii: "\n")
    // What follows the last newline was cut off.
    for bytes in bytes[...(bytes.lastIndex(of: newline) ?? -1)].split(separator: newline) {
      let line = String(decoding: bytes, as: UTF8.self)
      open.append(line)
      if line == "ok" || line.hasPrefix("ok ") {
        answers.append(open)
        open = []
      } else if line.hasPrefix("error ") {
        throw refusal(line)
      }
    }
    return answers
  }

  private func refusal(_ line: String) -> RelayError {
    let words = line.split(separator: " ", maxSplits: 2)
    guard words.count == 3, let kind = RelayError.Kind(word: words[1]) else {
      return RelayError(
        .garbled, "the TCP proxy at \(path)\(host.onName) answered '\(line.prefix(200))'")
    }
    return RelayError(kind, String(words[2]))
  }

  private func unanswered(_ line: String, _ failure: SystemFailure) -> RelayError {
    let place = "\(path)\(host.onName)"
    return failure.kind == .timedOut
      ? RelayError(.timedOut, "the TCP proxy at \(place) did not answer '\(line)' in \(timeout)")
      : RelayError(
        .unreachable, "no TCP proxy answers at \(place): \(failure); is its process still running?")
  }

  private static func short(_ line: String) -> String {
    line.count > 60 ? "\(line.prefix(60))…" : line
  }
}
