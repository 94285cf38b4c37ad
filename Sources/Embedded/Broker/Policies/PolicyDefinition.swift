import AMQP
import CanonicalJSON

/// The validated keys and values of a policy.
struct PolicyDefinition: Hashable, Sendable {
  /// Ten years in milliseconds, the limit for queue arguments. Policies have none in RabbitMQ.
  private static let longestTime: Int64 = 315_360_000_000

  private let members: [JSONMember]

  init(parsing text: String) throws(PolicyError) {
    let json: JSONValue
    do throws(JSONError) {
      json = try JSONValue(parsing: text)
    } catch {
      throw PolicyError("the definition is invalid JSON: \(error)")
    }
    guard case .object(let members) = json, !members.isEmpty else {
      throw PolicyError("the definition must be a JSON object with at least one key")
    }
    self.members = members
    for member in members {
      guard let key = PolicyKey.all.first(where: { $0.name == member.name }) else {
        let hint = NearestName.suggestion(for: member.name, among: PolicyKey.all.map(\.name))
        throw PolicyError("unknown policy key \"\(member.name)\"\(hint)")
      }
      if let expected = key.expectation(failedBy: member.value) {
        throw PolicyError("\(key.name) takes \(expected), not \(member.value.text())")
      }
    }
    try validateMirroring()
  }

  private func validateMirroring() throws(PolicyError) {
    guard let mode = text("ha-mode") else {
      guard let member = members.first(where: { $0.name.hasPrefix("ha-") }) else { return }
      throw PolicyError("\(member.name) requires ha-mode")
    }
    if mode == "all", value("ha-params") != nil {
      throw PolicyError("ha-mode \"all\" takes no ha-params")
    }
    if mode == "exactly", (integer("ha-params") ?? 0) < 1 {
      throw PolicyError("ha-mode \"exactly\" requires a positive integer as ha-params")
    }
    if mode == "nodes", (strings("ha-params") ?? []).isEmpty {
      throw PolicyError("ha-mode \"nodes\" requires a non-empty list of node names as ha-params")
    }
  }

  private func value(_ key: String) -> JSONValue? {
    members.first { $0.name == key }?.value
  }

  func text(_ key: String) -> String? {
    guard case .string(let text)? = value(key) else { return nil }
    return text
  }

  func integer(_ key: String) -> Int64? {
    guard case .integer(let number)? = value(key) else { return nil }
    return number
  }

  /// Nil unless the value is a list of strings.
  func strings(_ key: String) -> [String]? {
    guard case .array(let elements)? = value(key) else { return nil }
    var strings: [String] = []
    for case .string(let text) in elements { strings.append(text) }
    return strings.count == elements.count ? strings : nil
  }

  private var keys: [PolicyKey] { PolicyKey.all.filter { value($0.name) != nil } }

  var unsupportedKeys: [String] { keys.filter { $0.effect == .unsupported }.map(\.name) }

  /// RabbitMQ skips a whole policy for a queue whose type does not support one of its keys.
  func isApplicable(to type: QueueType) -> Bool {
    let own: PolicyKey.Scope = type == .quorum ? .quorum : .classic
    return keys.allSatisfy { $0.scope == .any || $0.scope == own }
  }

  /// The arguments of a queue, combined with this definition by RabbitMQ's precedence rules.
  func merged(with arguments: FieldTable, type: QueueType) -> FieldTable {
    var merged = arguments
    for key in keys {
      let name = "x-" + key.name
      switch key.effect {
      case .policyOnly, .unsupported: break
      case .minimum:
        // A delivery limit of -1 means no limit.
        guard var limit = integer(key.name), limit >= 0 else { continue }
        if key.name == "message-ttl" || key.name == "expires" {
          limit = min(limit, Self.longestTime)
        }
        merged[name] = FieldValue.int64(min(limit, arguments[name]?.integer ?? Int64.max))
      case .argumentWins, .policyWins, .overflow:
        let overrides = key.effect == .policyWins || (key.effect == .overflow && type == .quorum)
        guard overrides || arguments[name] == nil, let setting = text(key.name) else { continue }
        merged[name] = FieldValue.longString(LongString(setting))
      }
    }
    return merged
  }
}
