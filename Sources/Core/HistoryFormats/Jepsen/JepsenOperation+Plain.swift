extension JepsenOperation {
  /// The fields of an operation that hold no reference.
  struct Plain: Sendable {
    enum Content: UInt8 {
      case none, integer, rare
    }

    private var rawIndex = JepsenEntry.absent
    private var rawTime = JepsenEntry.absent
    private var rawProcess = JepsenEntry.absent
    var number: Int64 = 0
    var type: JepsenType
    var function: JepsenFunction
    var content = Content.none
    var redelivered: Bool?
    var hasSetValue = false

    init(type: JepsenType, function: JepsenFunction) {
      self.type = type
      self.function = function
    }

    /// Nil if the entry refers to a text or a collection.
    @inline(always)
    init?(_ entry: JepsenEntry) {
      function = entry.knownFunction
      guard function != .other, entry.error == nil else { return nil }
      if case .integer(let value) = entry.value {
        (content, number) = (.integer, value)
      } else {
        guard case .none = entry.value else { return nil }
      }
      (rawIndex, rawTime, rawProcess) = (entry.rawIndex, entry.rawTime, entry.rawProcess)
      type = entry.type
      redelivered = entry.redelivered
    }

    var index: Int64? {
      get { rawIndex == JepsenEntry.absent ? nil : rawIndex }
      set { rawIndex = newValue ?? JepsenEntry.absent }
    }

    var time: Int64? {
      get { rawTime == JepsenEntry.absent ? nil : rawTime }
      set { rawTime = newValue ?? JepsenEntry.absent }
    }

    var process: JepsenProcess {
      get { rawProcess == JepsenEntry.absent ? .nemesis : .client(rawProcess) }
      set {
        rawProcess = if case .client(let number) = newValue { number } else { JepsenEntry.absent }
      }
    }

    /// Whether the value is neither `nil` nor an integer.
    var hasBoxedValue: Bool { content == .rare }

    /// The value if it is an integer.
    var integerValue: Int64? { content == .integer ? number : nil }
  }
}
