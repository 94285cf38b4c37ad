import Environment

/// Generates the history of a FIFO queue with batch dequeues and concurrent final drains, of which
/// one does the work and the others return nothing. Lines are `process type f value`.
struct BatchedQueue {
  private(set) var lines: [String] = []
  /// How many confirmed values the queue lost.
  private(set) var lost = 0
  /// Whether the outcome of every dequeue is known and the working drain succeeded.
  private(set) var isConclusive = true
  private var draws: SeededGenerator
  private var content: [Int] = []
  private var nextValue = 0
  private var consumer = 10

  init(seed: UInt64, isLosing: Bool) {
    draws = SeededGenerator(seed: seed)
    lines = ["1 invoke dequeue", "1 ok dequeue []"]
    for _ in 0..<draws.index(of: 30) {
      if draws.index(of: 3) == 0 { dequeue() } else { enqueue() }
    }
    for _ in 0..<3 { enqueue() }
    if isLosing { lost = 1 + draws.index(of: 2) }
    for _ in 0..<lost {
      let position = draws.index(of: content.count)
      content.remove(at: position)
    }
    drain()
  }

  private mutating func enqueue() {
    lines += ["0 invoke enqueue \(nextValue)", "0 ok enqueue \(nextValue)"]
    content.append(nextValue)
    nextValue += 1
  }

  private mutating func dequeue() {
    let size = 1 + draws.index(of: 3)
    let batch = Array(content.prefix(size))
    content.removeFirst(batch.count)
    let value = collection(batch)
    lines.append("\(consumer) invoke dequeue")
    guard draws.index(of: 10) == 0 else { return lines.append("\(consumer) ok dequeue \(value)") }
    let crash = "\(consumer) info dequeue"
    let endings: [[String]] = [[], [crash], ["\(crash) \(value)"]]
    let ending = endings[draws.index(of: endings.count)]
    lines += ending
    consumer += 1
    isConclusive = false
  }

  private mutating func drain() {
    let threads = 2 + draws.index(of: 3)
    let worker = draws.index(of: threads)
    let outcome = ["ok", "ok", "ok", "info", "fail"][draws.index(of: 5)]
    let value = collection(outcome == "ok" ? content : Array(content.dropLast()))
    if outcome != "ok" { isConclusive = false }
    var completions: [String] = []
    for thread in 0..<threads {
      lines.append("\(thread) invoke drain")
      var completion = "\(thread) \(outcome) drain \(value)"
      if thread != worker {
        completion = draws.index(of: 4) == 0 ? "\(thread) fail drain" : "\(thread) ok drain []"
      } else if outcome == "fail" {
        continue
      }
      let position = draws.index(of: completions.count + 1)
      completions.insert(completion, at: position)
    }
    lines += completions
    if outcome == "fail" { lines.append("\(worker) fail drain") }
  }

  /// A vector, a list, or a set in the opposite order.
  private mutating func collection(_ numbers: [Int]) -> String {
    let words = numbers.map { String($0) }
    switch draws.index(of: 3) {
    case 0: return "[\(words.joined(separator: " "))]"
    case 1: return "(\(words.joined(separator: " ")))"
    default: return "#{\(words.reversed().joined(separator: " "))}"
    }
  }
}
