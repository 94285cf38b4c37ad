import AMQP
import CRabbitMQ
import Harness

extension LineWorker {
  /// Sends one method; ends the connection if that fails, since nobody knows how much left.
  mutating func send(
    _ method: LineMethod, over connection: amqp_connection_state_t
  ) throws(LineEnd) {
    if case .consume(_, _, let tag, _) = method { consumerTag = tag }
    let status = transmit(method, over: connection)
    guard status < 0 else { return }
    // The broker may have said why before it went away.
    try receive(from: connection)
    throw LineEnd(status: status)
  }

  private func transmit(_ method: LineMethod, over connection: amqp_connection_state_t) -> Int32 {
    switch method {
    case .openChannel:
      var open = amqp_channel_open_t()
      return transmit(AMQP_CHANNEL_OPEN_METHOD, &open, over: connection)
    case .selectConfirms:
      var select = amqp_confirm_select_t()
      return transmit(AMQP_CONFIRM_SELECT_METHOD, &select, over: connection)
    case .publish(let queue, let properties, let body):
      return publish(body, properties, to: "", key: queue, over: connection)
    case .publishToExchange(let key, let properties, let body):
      return publish(body, properties, to: FanOutExchange.name, key: key, over: connection)
    case .deleteQueue(let queue):
      return queue.withAMQPBytes { queue in
        var request = amqp_queue_delete_t()
        request.queue = queue
        return transmit(AMQP_QUEUE_DELETE_METHOD, &request, over: connection)
      }
    case .bind(let queue, let key): return bind(queue, key: key, over: connection)
    case .get(let queue, let noAck):
      return queue.withAMQPBytes { queue in
        var get = amqp_basic_get_t(ticket: 0, queue: queue, no_ack: noAck ? 1 : 0)
        return transmit(AMQP_BASIC_GET_METHOD, &get, over: connection)
      }
    case .limitPrefetch(let count):
      var qos = amqp_basic_qos_t(prefetch_size: 0, prefetch_count: count, global: 0)
      return transmit(AMQP_BASIC_QOS_METHOD, &qos, over: connection)
    case .consume(let queue, let noAck, let tag, let arguments):
      return consume(queue, noAck: noAck, tag: tag, arguments: arguments, over: connection)
    case .cancel(let tag):
      return tag.withAMQPBytes { tag in
        var cancel = amqp_basic_cancel_t(consumer_tag: tag, nowait: 0)
        return transmit(AMQP_BASIC_CANCEL_METHOD, &cancel, over: connection)
      }
    case .closeChannel:
      return "closed by the client".withAMQPBytes { text in
        var close = amqp_channel_close_t(
          reply_code: ReplyCode.success, reply_text: text, class_id: 0, method_id: 0)
        return transmit(AMQP_CHANNEL_CLOSE_METHOD, &close, over: connection)
      }
    case .declare(let declaration): return declare(declaration, over: connection)
    case .ack(let tag, let multiple):
      return amqp_basic_ack(connection, Self.channel, tag, multiple ? 1 : 0)
    case .nack(let tag, let multiple, let requeue):
      return amqp_basic_nack(connection, Self.channel, tag, multiple ? 1 : 0, requeue ? 1 : 0)
    case .reject(let tag): return amqp_basic_reject(connection, Self.channel, tag, 1)
    case .acceptClose:
      var accept = amqp_channel_close_ok_t()
      return transmit(AMQP_CHANNEL_CLOSE_OK_METHOD, &accept, over: connection)
    case .acceptFlow(let active):
      var accept = amqp_channel_flow_ok_t(active: active ? 1 : 0)
      return transmit(AMQP_CHANNEL_FLOW_OK_METHOD, &accept, over: connection)
    case .acceptCancel(let tag):
      return tag.withAMQPBytes { tag in
        var accept = amqp_basic_cancel_ok_t(consumer_tag: tag)
        return transmit(AMQP_BASIC_CANCEL_OK_METHOD, &accept, over: connection)
      }
    }
  }

  private func transmit(
    _ id: amqp_method_number_t, _ arguments: UnsafeMutableRawPointer,
    over connection: amqp_connection_state_t
  ) -> Int32 {
    amqp_send_method(connection, Self.channel, id, arguments)
  }

  private func publish(
    _ body: [UInt8], _ properties: BasicProperties, to exchange: String, key: String,
    over connection: amqp_connection_state_t
  ) -> Int32 {
    exchange.withAMQPBytes { exchange in
      key.withAMQPBytes { key in
        body.withAMQPBytes { body in
          properties.withAMQPProperties { properties in
            amqp_basic_publish(connection, Self.channel, exchange, key, 1, 0, properties, body)
          }
        }
      }
    }
  }

  private func bind(
    _ queue: String, key: String, over connection: amqp_connection_state_t
  ) -> Int32 {
    queue.withAMQPBytes { queue in
      FanOutExchange.name.withAMQPBytes { exchange in
        key.withAMQPBytes { key in
          var request = amqp_queue_bind_t()
          request.queue = queue
          request.exchange = exchange
          request.routing_key = key
          return transmit(AMQP_QUEUE_BIND_METHOD, &request, over: connection)
        }
      }
    }
  }

  private func consume(
    _ queue: String, noAck: Bool, tag: String, arguments: FieldTable,
    over connection: amqp_connection_state_t
  ) -> Int32 {
    let storage = TableStorage(arguments)
    return queue.withAMQPBytes { queue in
      tag.withAMQPBytes { tag in
        var consume = amqp_basic_consume_t()
        consume.queue = queue
        consume.consumer_tag = tag
        consume.no_ack = noAck ? 1 : 0
        consume.arguments = storage.table
        return transmit(AMQP_BASIC_CONSUME_METHOD, &consume, over: connection)
      }
    }
  }

  private func declare(
    _ declaration: QueueDeclaration, over connection: amqp_connection_state_t
  ) -> Int32 {
    let arguments = TableStorage(declaration.arguments)
    return declaration.queue.withAMQPBytes { queue in
      var declare = amqp_queue_declare_t()
      declare.queue = queue
      declare.passive = declaration.passive ? 1 : 0
      declare.durable = declaration.durable ? 1 : 0
      declare.exclusive = declaration.exclusive ? 1 : 0
      declare.auto_delete = declaration.autoDelete ? 1 : 0
      declare.arguments = arguments.table
      return transmit(AMQP_QUEUE_DECLARE_METHOD, &declare, over: connection)
    }
  }
}
