import Environment
import Hosts
import Harness
import Operations
import Locks

/// Asks a node to evaluate an Erlang expression, through `erl_call`: some milliseconds a question.
///
/// The connection begins on the node's host and goes to its own port, not through a relay, so that
/// an isolated node answers as well. It is a hidden one: the node counts it as no member of the
/// cluster.
struct ErlangCall: Sendable {
  let hosts: [RabbitMQHost]
  let layout: RabbitMQLayout
  let token: String
  /// The nodes that run their host's next version: each version is asked by its own program, since
  /// Erlang talks with a few releases around its own only.
  let upgraded = UpgradedNodes()
  private let names = CallNames()

  /// Evaluates `expression`, whose value has to be a binary, and returns its lines. Throws
  /// `timedOut` if there is no answer in time and `failed` for anything else.
  func lines(
    _ expression: String, on node: NodeID, asking subject: String, timeout: Duration
  ) async throws(SystemFailure) -> [String] {
    let host = hosts[layout.places.sitePlace(of: node)]
    let name = names.take()
    defer { names.giveBack(name) }
    let command = Command(
      installation(of: node).erlCall,
      // Erlang drops the older of two connections with one name, so that calls at the same time
      // need different ones; every name costs the node an atom for ever, so they are used again.
      [
        "-address",
        "\(layout.places.site(of: node).address):\(layout.places.peerPort(of: node))",
        "-h", "stoat\(name)", "-e",
      ],
      // The cookie is in the file that erl_call reads in HOME; arguments are for everybody to see.
      environment: [
        "PATH": "/usr/bin:/bin", "HOME": layout.places.configDirectory(of: node),
        RunMark.variable: token,
      ],
      input: Self.asLines(expression), outputLimit: 1 << 22)
    let result = try await host.place.host.run(command, timeout: timeout)
    if result.succeeded, let lines = Self.strings(in: result.output) { return lines }
    throw failure(result, node, subject, timeout)
  }

  /// What the node runs.
  func installation(of node: NodeID) -> RabbitMQInstallation {
    upgraded.installation(of: node) ?? hosts[layout.places.sitePlace(of: node)].installation
  }

  /// The node with the version that it runs, for people: `n1 (RabbitMQ 4.0.5)`.
  func title(of node: NodeID) -> String { "\(node) (RabbitMQ \(installation(of: node).version))" }

  /// The expression with its binary cut into a list of lines: `erl_call` prints only the first
  /// thirty bytes of a binary, but the whole of a list of strings.
  private static func asLines(_ expression: String) -> String {
    """
    [binary_to_list(L) || L <- binary:split(begin \(expression) end, <<10>>, [global, trim_all])].

    """
  }

  /// The strings of `{ok, ["a", "b"]}`; nil for any other answer. The lines that the harness asks
  /// for hold neither quotes nor backslashes.
  static func strings(in answer: String) -> [String]? {
    let start = "{ok, ["
    let end = "]}"
    let answer = answer.trimmingPrefix { $0.isWhitespace }
    guard answer.hasPrefix(start), let close = answer.lastIndex(of: "]"),
      answer[close...].hasPrefix(end)
    else { return nil }
    var rest = answer[answer.index(answer.startIndex, offsetBy: start.count)..<close]
    var strings: [String] = []
    while !rest.isEmpty {
      guard rest.first == "\"", let quote = rest.dropFirst().firstIndex(of: "\"") else {
        return nil
      }
      strings.append(String(rest[rest.index(after: rest.startIndex)..<quote]))
      rest = rest[rest.index(after: quote)...]
      if rest.hasPrefix(", ") { rest = rest.dropFirst(2) } else if !rest.isEmpty { return nil }
    }
    return strings
  }

  private func failure(
    _ result: CommandResult, _ node: NodeID, _ subject: String, _ timeout: Duration
  ) -> SystemFailure {
    if result.ending == .timedOut {
      return SystemFailure(
        .timedOut,
        "\(title(of: node)) did not answer a request for \(subject) within "
          + "\(timeout.components.seconds) s")
    }
    let answer = (result.errors + result.output)
      .split(whereSeparator: \.isNewline).joined(separator: " ").prefix(300)
    return SystemFailure(
      .failed,
      "asked \(title(of: node)) for \(subject): \(result.ending), '\(answer)'. "
        + "See \(layout.keptLogFile(of: node)).")
  }
}

/// What the nodes that were upgraded so far run now.
final class UpgradedNodes: Sendable {
  private let installations = Lock<[NodeID: RabbitMQInstallation]>([:])

  func installation(of node: NodeID) -> RabbitMQInstallation? {
    installations.withLock { $0[node] }
  }

  func note(_ installation: RabbitMQInstallation, of node: NodeID) {
    installations.withLock { $0[node] = installation }
  }
}

/// Names for connections. A name is used again only after it has been given back and sixteen others
/// have been used since: the node must have noticed the end of its last connection.
private final class CallNames: Sendable {
  private static let rest = 16
  private let state = Lock<(resting: [Int], count: Int)>(([], 0))

  func take() -> Int {
    state.withLock { state in
      if state.resting.count > Self.rest { return state.resting.removeFirst() }
      state.count += 1
      return state.count
    }
  }

  func giveBack(_ number: Int) {
    state.withLock { $0.resting.append(number) }
  }
}

extension String {
  /// The text as an Erlang binary, byte by byte, so that nothing in it has to be escaped.
  package var erlangBinary: String {
    "<<" + utf8.map { String($0) }.joined(separator: ",") + ">>"
  }
}
