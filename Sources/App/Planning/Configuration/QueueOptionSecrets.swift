import CanonicalJSON
import Configurations
import Environment

/// Removes addresses and secrets from the values of `--policy` and `--queue-arg`, for commands that
/// are stored. Plans leave such values out, so the command still makes the same plan.
package enum QueueOptionSecrets {
  private static let options = ["--policy", "--queue-arg"]
  /// It looks like an address, so that it is left out for the same reason as the original.
  private static let placeholder = "hidden://"

  package static func hidden(in arguments: [String]) -> [String] {
    zip([""] + arguments, arguments).map { previous, argument -> String in
      if options.contains(previous) { return hidden(inValue: argument) }
      guard let parts = argument.cut(atFirst: "="), options.contains(parts.before) else {
        return argument
      }
      return "\(parts.before)=\(hidden(inValue: parts.after))"
    }
  }

  private static func isSensitive(key: String, value: String) -> Bool {
    SensitiveSetting.reason(key: key, value: value) != nil
  }

  private static func hidden(inValue text: String) -> String {
    if text.trimmingSpace.hasBytePrefix("{") {
      guard let json = try? JSONValue(parsingLeniently: text) else { return placeholder }
      let cleaned = hidden(inJSON: json)
      return cleaned == json ? text : cleaned.text()
    }
    var pairs: [String] = []
    for item in text.fields(separatedBy: ",", omittingEmpty: false) {
      if item.contains(byte: "=") || pairs.isEmpty {
        pairs.append(item)
      } else {
        pairs[pairs.count - 1] += "," + item
      }
    }
    let cleaned = pairs.map { pair -> String in
      guard let parts = pair.cut(atFirst: "="), isSensitive(key: parts.before, value: parts.after)
      else { return pair }
      return "\(parts.before)=\(placeholder)"
    }
    return cleaned.joined(separator: ",")
  }

  private static func hidden(inJSON json: JSONValue) -> JSONValue {
    guard case .object(let members) = json else { return json }
    let cleaned = members.map { member -> JSONMember in
      if case .object = member.value, !isSensitive(key: member.name, value: "") {
        return JSONMember(member.name, hidden(inJSON: member.value))
      }
      let isHidden = isSensitive(key: member.name, value: member.value.text())
      return isHidden ? JSONMember(member.name, .string(placeholder)) : member
    }
    return .object(cleaned)
  }
}
