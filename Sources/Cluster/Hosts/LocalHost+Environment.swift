import Environment

extension LocalHost {
  /// The variables with which this process was started.
  package static let environment: [String: String] = {
    let text = LocalHost().readText("/proc/self/environ", limit: 1 << 24) ?? ""
    return Dictionary(text.fields(separatedBy: "\0").compactMap { $0.cut(atFirst: "=") }) { $1 }
  }()
}
