import Environment
@testable import Linearizability

/// How operations of a model are drawn each of which brings a value of its own.
protocol FreshlyDrawn: Model {
  /// An operation that is possible in a state; `number` is new.
  func draw(in state: State, number: Int64, _ draws: inout SeededGenerator) -> Operation
  /// The operation with another result, out of the numbers that there are.
  func mangled(
    _ operation: Operation, known: [Int64], _ draws: inout SeededGenerator
  ) -> Operation
}

/// Draws concurrent operations of a model of which each brings a value of its own, many of them at
/// equal times.
struct FreshCalls<M: FreshlyDrawn> {
  static func make(_ model: M, count: Int, seed: UInt64) -> [ConcurrentOperation<M.Operation>] {
    var draws = SeededGenerator(seed: seed, stream: 0xF4E54)
    let clients = 2 + draws.index(of: 5)
    let crashes = 2 + draws.index(of: 6)
    var state = model.initial
    var now: Int64 = 0
    var operations: [ConcurrentOperation<M.Operation>] = []
    for number in 0..<count {
      now += Int64(draws.index(of: 3))
      var operation = model.draw(in: state, number: Int64(number), &draws)
      let from = now - Int64(draws.index(of: clients))
      var to: Int64? = now + Int64(draws.index(of: clients))
      var isEffective = true
      if draws.index(of: crashes) == 0, let unfinished = model.unfinished(operation) {
        (operation, to) = (unfinished, nil)
        isEffective = draws.index(of: 2) == 0
      }
      if isEffective, case .one(let next) = model.step(state, operation) { state = next }
      operations.append(ConcurrentOperation(number: number, operation, from: from, to: to))
    }
    let known = (0..<Int64(count)).map { $0 }
    for _ in 0..<draws.index(of: 3) {
      let place = draws.index(of: count)
      if operations[place].to != nil {
        operations[place].operation = model.mangled(
          operations[place].operation, known: known, &draws)
      }
    }
    return EventOrder.inOrder(operations)
  }
}

extension Register: FreshlyDrawn {
  func draw(in state: Int64?, number: Int64, _ draws: inout SeededGenerator) -> Operation {
    draws.index(of: 2) == 0 ? .read(state) : .write(number)
  }

  func mangled(
    _ operation: Operation, known: [Int64], _ draws: inout SeededGenerator
  ) -> Operation {
    guard case .read = operation else { return operation }
    return .read(draws.index(of: 6) == 0 ? initial : known[draws.index(of: known.count)])
  }
}

extension CASRegister: FreshlyDrawn {
  func draw(in state: Int64?, number: Int64, _ draws: inout SeededGenerator) -> Operation {
    switch draws.index(of: 8) {
    case 0, 1, 2: return .read(state)
    case 3, 4: return .write(number)
    case 5: return .compareAndSet(from: 99, to: number, succeeded: false)
    default:
      guard let state else { return .write(number) }
      return .compareAndSet(from: state, to: number, succeeded: true)
    }
  }

  func mangled(
    _ operation: Operation, known: [Int64], _ draws: inout SeededGenerator
  ) -> Operation {
    let value = known[draws.index(of: known.count)]
    switch operation {
    case .read: return .read(draws.index(of: 6) == 0 ? initial : value)
    case .write: return operation
    case .compareAndSet(_, let to, let succeeded):
      return .compareAndSet(from: value, to: to, succeeded: succeeded)
    }
  }
}

extension NumberSet: FreshlyDrawn {
  func draw(in state: [Int64], number: Int64, _ draws: inout SeededGenerator) -> Operation {
    // Now and then a number comes once more.
    let added = draws.index(of: 5) == 0 ? number / 2 : number
    return draws.index(of: 2) == 0 ? .read(state) : .add(added)
  }

  func mangled(
    _ operation: Operation, known: [Int64], _ draws: inout SeededGenerator
  ) -> Operation {
    guard case .read(var numbers) = operation else { return operation }
    if draws.index(of: 2) == 0, !numbers.isEmpty {
      numbers.remove(at: draws.index(of: numbers.count))
    } else {
      numbers.append(known[draws.index(of: known.count)])
    }
    return .read(numbers.sorted())
  }
}

extension FIFO: FreshlyDrawn {
  func draw(in state: [Int64], number: Int64, _ draws: inout SeededGenerator) -> Operation {
    draws.index(of: 2) == 0 ? .dequeue(state.first) : .enqueue(number)
  }

  func mangled(
    _ operation: Operation, known: [Int64], _ draws: inout SeededGenerator
  ) -> Operation {
    guard case .dequeue = operation else { return operation }
    return .dequeue(draws.index(of: 3) == 0 ? nil : known[draws.index(of: known.count)])
  }
}

extension KeyValueStore: FreshlyDrawn {
  func draw(in state: String, number: Int64, _ draws: inout SeededGenerator) -> Operation {
    switch draws.index(of: 12) {
    case 0..<6: .get(key: "k", state)
    // With and without texts of which it is clear what they are made of.
    case 6: .append(key: "k", "\(number % 3)")
    default: .append(key: "k", "<\(number)>")
    }
  }

  func mangled(
    _ operation: Operation, known: [Int64], _ draws: inout SeededGenerator
  ) -> Operation {
    guard case .get(let key, let text) = operation else { return operation }
    switch draws.index(of: 3) {
    case 0: return .get(key: key, String(text.dropLast(3)))
    case 1: return .get(key: key, text + "<\(known[draws.index(of: known.count)])>")
    default: return .get(key: key, "<\(known[draws.index(of: known.count)])>" + text)
    }
  }
}
