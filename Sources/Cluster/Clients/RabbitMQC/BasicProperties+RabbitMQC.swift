import AMQP
import CRabbitMQ

extension BasicProperties {
  /// Those of the library's that test messages have; headers that are no text are left out.
  init(_ properties: amqp_basic_properties_t) {
    self.init()
    func has(_ flag: Int32) -> Bool { properties._flags & amqp_flags_t(flag) != 0 }
    if has(AMQP_BASIC_DELIVERY_MODE_FLAG) { deliveryMode = properties.delivery_mode }
    if has(AMQP_BASIC_TYPE_FLAG) { type = String(properties.type) }
    if has(AMQP_BASIC_MESSAGE_ID_FLAG) { messageID = String(properties.message_id) }
    guard has(AMQP_BASIC_HEADERS_FLAG) else { return }
    var table = FieldTable()
    for place in 0..<Int(properties.headers.num_entries) {
      guard let entry = properties.headers.entries?[place],
        entry.value.kind == UInt8(truncatingIfNeeded: AMQP_FIELD_KIND_UTF8.rawValue)
      else { continue }
      table[String(entry.key)] = .longString(LongString(bytes: [UInt8](entry.value.value.bytes)))
    }
    headers = table
  }

  /// Calls `body` with those of them that test messages have, as the library takes them; it must
  /// not keep them.
  func withAMQPProperties<Result>(
    _ body: (UnsafePointer<amqp_basic_properties_t>) -> Result
  ) -> Result {
    let table = TableStorage(headers ?? FieldTable())
    return (type ?? "").withAMQPBytes { type in
      (messageID ?? "").withAMQPBytes { messageID in
        var properties = amqp_basic_properties_t()
        func set(_ flag: Int32, if isThere: Bool) {
          if isThere { properties._flags |= amqp_flags_t(flag) }
        }
        set(AMQP_BASIC_DELIVERY_MODE_FLAG, if: deliveryMode != nil)
        set(AMQP_BASIC_TYPE_FLAG, if: self.type != nil)
        set(AMQP_BASIC_MESSAGE_ID_FLAG, if: self.messageID != nil)
        set(AMQP_BASIC_HEADERS_FLAG, if: headers != nil)
        properties.delivery_mode = deliveryMode ?? 0
        properties.type = type
        properties.message_id = messageID
        properties.headers = table.table
        return withUnsafePointer(to: properties) { body($0) }
      }
    }
  }
}
