import AMQP
import Sessions

/// What a broker may do to the properties of a message; only headers of its own are allowed.
enum PropertyChange: CaseIterable {
  case transient, noMode, otherType, noIdentifier, otherIdentifier, noHeaders, otherHeader
  case brokersOwnHeader

  func apply(to properties: inout BasicProperties) {
    switch self {
    case .transient: properties.deliveryMode = 1
    case .noMode: properties.deliveryMode = nil
    case .otherType: properties.type = "stoat2"
    case .noIdentifier: properties.messageID = nil
    case .otherIdentifier: properties.messageID = "9.9"
    case .noHeaders: properties.headers = nil
    case .otherHeader: properties.headers?[MessageProperties.header] = .longString("9.9")
    case .brokersOwnHeader: properties.headers?["x-delivery-count"] = .int64(3)
    }
  }
}
