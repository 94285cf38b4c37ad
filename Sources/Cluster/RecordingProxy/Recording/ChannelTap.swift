import AMQP
import Applications
import DequeModule
import Environment
import Harness
import Operations

/// Follows the methods of one channel.
struct ChannelTap {
  var publisher: PublishTap
  var consumer: ConsumeTap
  /// Whether the broker has closed it. It then discards what the client sends.
  private(set) var closeCode: UInt16?
  /// Whether the client has asked to close it.
  var isClosing = false
  private let program: Int
  private let host: String
  /// Changes of the topology that wait for their answers, which come in order.
  private var changes: Deque<Method> = []
  /// Acks that take effect only with a commit.
  private var uncommitted: [Method] = []
  /// What an empty queue name stands for.
  private var lastQueue = ""

  init(program: Int, node: NodeID, virtualHost: String) {
    host = virtualHost
    let sessions = ChannelSessions(program: program, node: node, virtualHost: virtualHost)
    (self.program, publisher, consumer) = (program, PublishTap(sessions), ConsumeTap(sessions))
  }

  private func resolved(_ queue: String) -> String { queue.isEmpty ? lastQueue : queue }

  mutating func takeFromClient(_ method: Method, _ run: inout Recording) {
    if case .basic(.publish(let exchange, let key, let isMandatory, _)) = method {
      return publisher.begin(exchange: exchange, key: key, isMandatory: isMandatory)
    }
    guard closeCode == nil else { return }
    switch method {
    case .basic(.ack), .basic(.nack), .basic(.reject):
      if publisher.mode == .transactions {
        uncommitted.append(method)
      } else {
        settle(method, &run)
      }
    case .basic(.recover), .basic(.recoverAsync):
      consumer.settle(0, multiple: true, as: .requeue, &run)
    case .basic(.qos(_, let count, global: false)): consumer.prefetch = count
    case .basic(.consume(let request)):
      consumer.request(
        .consume(prefetch: request.noAck ? 0 : consumer.prefetch), from: resolved(request.queue),
        noAck: request.noAck, &run)
      if request.noWait { consumer.answer(consumer: request.consumerTag, &run) }
    case .basic(.get(let queue, let noAck)):
      consumer.request(.get, from: resolved(queue), noAck: noAck, &run)
    case .basic(.cancel(let tag, _)): consumer.cancel(tag, byBroker: false, &run)
    case .confirm(.select): publisher.mode = .confirms
    case .tx(.select): publisher.mode = .transactions
    case .tx(.commit):
      publisher.commit()
      for settlement in exchange(&uncommitted, with: []) { settle(settlement, &run) }
    case .tx(.rollback):
      publisher.rollBack(&run)
      uncommitted = []
    case .channel(.close): isClosing = true
    case .queue(.purge(let queue, _)): consumer.purge(resolved(queue), &run)
    case .queue(.declare(let request)):
      lastQueue = request.queue
      consumer.noteGap(request.queue, &run)
      if run.isModel, request.type == "stream" {
        run.note(.unsupported, of: program, "it declared a stream")
      }
      change(method, noWait: request.noWait, &run)
    case .queue(.bind(let request)), .queue(.unbind(let request)):
      change(method, noWait: request.noWait, &run)
    case .exchange(.declare(let request)):
      if run.isModel, !request.passive, !Topology.isBuiltIn(exchangeType: request.type) {
        run.note(.unsupported, of: program, "it declared an exchange of type \(request.type)")
      }
      change(method, noWait: request.noWait, &run)
    case .exchange(.bind(let request)), .exchange(.unbind(let request)):
      change(method, noWait: request.noWait, &run)
    case .queue(.delete(_, _, _, let noWait)), .exchange(.delete(_, _, let noWait)):
      change(method, noWait: noWait, &run)
    default: break
    }
  }

  private mutating func settle(_ method: Method, _ run: inout Recording) {
    switch method {
    case .basic(.ack(let tag, let multiple)):
      consumer.settle(tag, multiple: multiple, as: .ack, &run)
    case .basic(.nack(let tag, let multiple, let requeue)):
      consumer.settle(tag, multiple: multiple, as: requeue ? .requeue : .discard, &run)
    case .basic(.reject(let tag, let requeue)):
      consumer.settle(tag, multiple: false, as: requeue ? .reject : .discard, &run)
    default: break
    }
  }

  mutating func takeFromBroker(_ method: Method, _ run: inout Recording) {
    switch method {
    case .basic(.ack(let tag, let multiple)):
      publisher.answer(tag, multiple: multiple, as: .ok(.confirmed), &run)
    case .basic(.nack(let tag, let multiple, _)):
      publisher.answer(tag, multiple: multiple, as: .info(.nacked), &run)
    case .basic(.deliver(let delivery)):
      consumer.begin(
        consumer: delivery.consumerTag, tag: delivery.deliveryTag,
        isRedelivered: delivery.redelivered,
        exchange: delivery.exchange)
    case .basic(.getOk(let delivery)):
      consumer.begin(
        consumer: nil, tag: delivery.deliveryTag, isRedelivered: delivery.redelivered,
        exchange: delivery.exchange)
    case .basic(.getEmpty): consumer.answer(consumer: nil, &run)
    case .basic(.consumeOk(let tag)): consumer.answer(consumer: tag, &run)
    case .basic(.cancel(let tag, _)): consumer.cancel(tag, byBroker: true, &run)
    case .basic(.return(let notice)):
      run.note(
        .returned, of: program, "\(notice.replyText) for the routing key \"\(notice.routingKey)\"")
    case .tx(.commitOk): publisher.takeCommit(&run)
    case .queue(.purgeOk): break
    case .queue, .exchange:
      guard let request = changes.popFirst() else { return }
      run.topology.pendingChanges -= 1
      apply(request, &run)
    case .channel(.close(let notice)):
      let isProbe =
        switch changes.first {
        case .queue(.declare(let request)): request.passive
        case .exchange(.declare(let request)): request.passive
        default: false
        }
      run.note(notice, of: program, isProbe: isProbe)
      consumer.take(notice, &run)
      interrupt(because: "the broker closed a channel: \(notice.replyText)", &run)
      closeCode = notice.replyCode
    default: break
    }
  }

  private mutating func change(_ request: Method, noWait: Bool, _ run: inout Recording) {
    if noWait { return apply(request, &run) }
    changes.append(request)
    run.topology.pendingChanges += 1
  }

  private mutating func apply(_ request: Method, _ run: inout Recording) {
    func binding(_ request: QueueBinding) -> RoutingBinding {
      let key = request.queue.isEmpty && request.routingKey.isEmpty ? lastQueue : request.routingKey
      return RoutingBinding(
        key: key, arguments: request.arguments,
        target: run.topology.target(resolved(request.queue), in: host)
      )
    }
    func binding(_ request: ExchangeBinding) -> RoutingBinding {
      RoutingBinding(
        key: request.routingKey, arguments: request.arguments,
        target: .exchange(request.destination))
    }
    switch request {
    case .queue(.declare(let queue)) where !queue.passive:
      let known = run.topology.queues.count
      run.topology.declare(queue, in: host, at: run.now)
      if program < run.judged { _ = run.topology.follow(queue.queue, in: host) }
      if run.topology.template.kind == .quorum, !queue.durable, run.topology.queues.count > known {
        run.note(.staysClassic, of: program, "\(queue.queue) was declared as non-durable")
      }
    case .exchange(.declare(let exchange)) where !exchange.passive:
      run.topology.declare(exchange, in: host)
    case .queue(.bind(let request)):
      run.topology.bind(binding(request), to: request.exchange, in: host, at: run.now)
    case .exchange(.bind(let request)):
      run.topology.bind(binding(request), to: request.source, in: host, at: run.now)
    case .queue(.unbind(let request)):
      run.topology.unbind(binding(request), from: request.exchange, in: host)
      run.programs[program].flows.unbind(from: request.exchange)
      consumer.purge(resolved(request.queue), &run)
    case .queue(.delete(let queue, _, _, _)):
      consumer.purge(resolved(queue), &run)
      run.topology.delete(run.topology.target(resolved(queue), in: host), in: host)
    case .exchange(.unbind(let request)):
      run.topology.unbind(binding(request), from: request.source, in: host)
    case .exchange(.delete(let exchange, _, _)): run.topology.delete(.exchange(exchange), in: host)
    default: break
    }
  }

  /// Notes the work that the program has to resume.
  func interrupt(because cause: String, isCertain: Bool = true, _ run: inout Recording) {
    guard !isClosing, closeCode == nil else { return }
    if consumer.mayHoldAckedMessages { run.note(.unknownHandling, of: program, cause) }
    let now = run.now
    run.programs[program].interrupt(
      consumer.roles(at: now), because: cause, isCertain: isCertain, at: now)
    guard publisher.isActive(at: now, within: ProgramWatch.idleTime) else { return }
    let wasBusy = publisher.isActive(at: now, within: .seconds(1))
    run.programs[program].interrupt(
      [.publishing], because: cause, isCertain: isCertain && wasBusy, at: now)
  }

  mutating func close(because reason: String, _ run: inout Recording) {
    let doubt = closeCode.map { Doubt.channelClosed(code: $0) } ?? .connectionLost
    run.topology.pendingChanges -= changes.count
    // An unanswered delete or unbind may have taken effect.
    for case .queue(let request) in changes where closeCode == nil {
      switch request {
      case .delete, .unbind: apply(.queue(request), &run)
      default: break
      }
    }
    publisher.close(doubt, because: reason, &run)
    consumer.close(doubt, because: reason, &run)
  }
}
