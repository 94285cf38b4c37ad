/// What can be told of a model's operations without a search; see the decisions.
extension Register {
  /// By value, if values differ.
  package func hasOrder(_ operations: [ConcurrentOperation<Operation>]) -> Bool? {
    decision(operations).hasOrder
  }

  /// Without writes of values that nobody read.
  package func isUnseen(_ operations: [ConcurrentOperation<Operation>]) -> [Bool] {
    decision(operations).isUnseen
  }

  private func decision(_ operations: [ConcurrentOperation<Operation>]) -> RegisterDecision {
    RegisterDecision(
      operations.map { call in
        switch call.operation {
        case .read(let value): .init(access: .read(value), from: call.from, to: call.to)
        case .write(let value): .init(access: .write(value), from: call.from, to: call.to)
        }
      }, initial: initial)
  }
}

extension CASRegister {
  /// By value, if values differ.
  package func hasOrder(_ operations: [ConcurrentOperation<Operation>]) -> Bool? {
    decision(operations)?.hasOrder
  }

  /// Without what wrote values that nobody found.
  package func isUnseen(_ operations: [ConcurrentOperation<Operation>]) -> [Bool] {
    decision(operations)?.isUnseen ?? operations.map { _ in false }
  }

  /// Nil if something returned of which nobody knows whether it found its value.
  private func decision(_ operations: [ConcurrentOperation<Operation>]) -> RegisterDecision? {
    var calls: [RegisterDecision.Call] = []
    for call in operations {
      let access: RegisterDecision.Access
      switch call.operation {
      case .read(let value): access = .read(value)
      case .write(let value): access = .write(value)
      case .compareAndSet(let from, let to, let succeeded):
        if call.to != nil, succeeded == nil { return nil }
        access = succeeded == false && call.to != nil ? .missed(from) : .replace(from, to)
      }
      calls.append(RegisterDecision.Call(access: access, from: call.from, to: call.to))
    }
    return RegisterDecision(calls, initial: initial)
  }
}

extension NumberSet {
  /// By what reads show, if nothing is taken out.
  package func hasOrder(_ operations: [ConcurrentOperation<Operation>]) -> Bool? {
    SetDecision(operations, initial: initial)?.hasOrder
  }

  /// Without numbers that no read has.
  package func isUnseen(_ operations: [ConcurrentOperation<Operation>]) -> [Bool] {
    let seen = SetDecision(operations, initial: initial)?.seen
    return operations.map { call in
      guard let seen, call.to == nil, case .add(let number) = call.operation else { return false }
      return !seen.contains(number)
    }
  }
}

extension FIFO {
  /// By number, if numbers differ.
  package func hasOrder(_ operations: [ConcurrentOperation<Operation>]) -> Bool? {
    initial.isEmpty ? QueueDecision(operations).hasOrder : nil
  }

  /// Without numbers that never came out.
  package func isUnseen(_ operations: [ConcurrentOperation<Operation>]) -> [Bool] {
    let seen = QueueDecision(operations).seen
    return operations.map { call in
      guard call.to == nil, case .enqueue(let number) = call.operation else { return false }
      return !seen.contains(number)
    }
  }
}

extension KeyValueStore {
  /// By what the longest text is made of, if nothing is put.
  package func hasOrder(_ operations: [ConcurrentOperation<Operation>]) -> Bool? {
    StoreDecision.hasOrder(operations, initial: initial)
  }

  /// Without texts that no other one shows.
  package func isUnseen(_ operations: [ConcurrentOperation<Operation>]) -> [Bool] {
    StoreDecision(operations, initial: initial).isUnseen
  }
}
