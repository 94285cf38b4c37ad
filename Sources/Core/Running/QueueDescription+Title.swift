import Operations

extension QueueDescription {
  /// Such as `the quorum queue orders`. A queue that is named after its type has only the type.
  var title: String {
    let type = isStream ? "the stream" : "the \(kind.displayName) queue"
    return name == kind.rawValue ? type : "\(type) \(name)"
  }
}
