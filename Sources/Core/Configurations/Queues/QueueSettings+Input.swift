import CanonicalJSON
import Environment
import Harness
import YAMLDocuments

/// Why the value of a policy key or queue argument is refused.
struct QueueValueProblem: Error {
  let text: String
}

extension QueueSettings {
  /// Sets a key. The value of a known key is validated and converted to the type RabbitMQ expects.
  mutating func set(
    _ name: String, to json: JSONValue, in place: QueueKey.Place
  ) throws(QueueValueProblem) {
    let reader = JSONReader(json, path: name)
    let given = try? Value(reader)
    let form = QueueKey.named(name, in: place)?.form
    let converted: Value? = if let form { form.value(of: json) } else { given }
    guard let value = converted else {
      let expected =
        form?.expectation(insteadOf: given?.description ?? "")
        ?? "a whole number, a string, true, false or a list"
      let text = json.text()
      let isShown = form != nil && SensitiveSetting.reason(key: name, value: text) == nil
      let found = isShown ? "found \(text.prefix(80)), " : ""
      throw QueueValueProblem(text: "\(found)expected \(expected)")
    }
    self[name] = value
  }

  /// These settings with each key of `other` replaced.
  func overridden(by other: QueueSettings) -> QueueSettings {
    var merged = self
    for entry in other.entries { merged[entry.key] = entry.value }
    return merged
  }

  /// The settings of repeated `--policy` or `--queue-arg` options; the last value of a key wins.
  init(options: [String], in place: QueueKey.Place) throws(DocumentError) {
    self.init()
    let option = place == .policy ? "--policy" : "--queue-arg"
    for text in options {
      for member in try Self.members(of: text.trimmingSpace, option: option) {
        do throws(QueueValueProblem) {
          let name = try Self.canonicalName(member.name, in: place)
          try set(name, to: member.value, in: place)
        } catch {
          throw DocumentError(file: option, line: nil, path: member.name, problem: error.text)
        }
      }
    }
  }

  private static func members(
    of text: String, option: String
  ) throws(DocumentError) -> [JSONMember] {
    let usage = DocumentError(
      file: option, line: nil,
      problem: #"expected key=value or a JSON object, such as max-length=100 or {"max-length":100}"#
    )
    if text.hasBytePrefix("{") {
      let json: JSONValue
      do throws(JSONError) {
        json = try JSONValue(parsingLeniently: text)
      } catch {
        throw DocumentError(file: option, line: nil, problem: "invalid JSON: \(error.description)")
      }
      let body: JSONValue = json[option == "--policy" ? "definition" : "arguments"] ?? json
      guard case .object(let members) = body else { throw usage }
      return members
    }
    var pairs: [(name: String, value: String)] = []
    for item in text.fields(separatedBy: ",") {
      if let parts = item.cut(atFirst: "=") {
        pairs.append((name: parts.before.trimmingSpace, value: parts.after))
      } else {
        // The comma is part of a value, as in a list of nodes.
        guard !pairs.isEmpty else { throw usage }
        pairs[pairs.count - 1].value += "," + item
      }
    }
    guard !pairs.isEmpty, pairs.allSatisfy({ !$0.name.isEmpty }) else { throw usage }
    return pairs.map { pair in
      let written = pair.value.trimmingSpace
      return JSONMember(pair.name, (try? JSONValue(parsing: written)) ?? .string(written))
    }
  }

  /// RabbitMQ's spelling of a known key, and any other key as it is.
  private static func canonicalName(
    _ written: String, in place: QueueKey.Place
  ) throws(QueueValueProblem) -> String {
    let lowered = written.lowercased()
    let bare = lowered.removingBytePrefix("x-") ?? lowered.removingBytePrefix("x_") ?? lowered
    if let key = QueueKey.all.first(where: { WrittenName.matches(bare, $0.name) }) {
      guard key.isAllowed(in: place) else {
        throw QueueValueProblem(
          text: place == .policy
            ? "this is a queue argument, not a policy key; use --queue-arg"
            : "this is a policy key, not a queue argument; use --policy")
      }
      return key.spelling(in: place)
    }
    // RabbitMQ rejects an unknown policy key, but silently ignores an unknown argument.
    guard place == .argument else { return written }
    let names = QueueKey.all.filter { $0.isAllowed(in: .argument) }.map(\.name)
    if let near = bare == "ttl" ? "message-ttl" : NearestName.find(bare, among: names) {
      throw QueueValueProblem(
        text: "unknown argument, which RabbitMQ would ignore (did you mean \"x-\(near)\"?)")
    }
    return written
  }
}
