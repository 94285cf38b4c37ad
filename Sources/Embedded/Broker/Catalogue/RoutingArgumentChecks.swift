import AMQP
import AMQPServer

extension ExchangeDeclaration {
  /// Throws unless an exchange can be created with these arguments.
  func checkArguments() throws(Refusal) {
    guard let found = arguments["alternate-exchange"]?.typeName, found != "longstr" else { return }
    throw Refusal(
      ReplyCode.preconditionFailed,
      "invalid type '\(found)' for arg 'alternate-exchange' in "
        + ResourceName.exchange(exchange, in: "/").description)
  }
}

extension Catalogue.Exchange {
  /// Throws unless this exchange accepts a binding with these arguments. Only a headers exchange
  /// reads them.
  func checkBinding(arguments: FieldTable) throws(Refusal) {
    guard declaration.type == "headers", let value = arguments["x-match"] else { return }
    guard case .longString = value else {
      throw Refusal(
        ReplyCode.preconditionFailed,
        "Invalid x-match field type \(value.typeName); expected longstr")
    }
    let mode = value.text ?? ""
    if ["all", "any", "all-with-x", "any-with-x"].contains(mode) { return }
    throw Refusal(
      ReplyCode.preconditionFailed,
      "Invalid x-match field value <<\"\(mode)\">>; expected all, any, all-with-x, or any-with-x")
  }
}
