/// Decides about a set to which numbers are added, and which is read as a whole, without a search.
///
/// What reads return has to grow from one to the next, so that the order of the reads is known, and
/// with it between which of them each number came in.
struct SetDecision {
  private struct Adds {
    /// When the first of them was invoked.
    var begin = Int64.max
    /// When the first of them that returned did.
    var firstReturn = Int64.max
  }

  private struct Read {
    var numbers: [Int64]
    var from: Int64
    var to: Int64
  }

  private let initial: [Int64]
  private var adds: [Int64: Adds] = [:]
  private var numbers: [Int64] = []
  private var reads: [Read] = []

  /// Nil if anything is done to the set besides adding and reading.
  init?(_ operations: [ConcurrentOperation<NumberSet.Operation>], initial: [Int64]) {
    self.initial = initial
    for operation in operations {
      switch operation.operation {
      case .add(let number):
        if adds[number] == nil { numbers.append(number) }
        var known = adds[number] ?? Adds()
        known.begin = min(known.begin, operation.from)
        known.firstReturn = min(known.firstReturn, operation.to ?? .max)
        adds[number] = known
      case .read(let numbers):
        guard let to = operation.to else { continue }
        reads.append(Read(numbers: numbers, from: operation.from, to: to))
      case .remove, .contains: return nil
      }
    }
    reads.sort { ($0.numbers.count, $0.from) < ($1.numbers.count, $1.from) }
  }

  /// The numbers that some read returned.
  var seen: Set<Int64> {
    reads.reduce(into: []) { $0.formUnion($1.numbers) }
  }

  var hasOrder: Bool {
    var isIn = Set(initial)
    var present = initial
    // No sooner can the next operation take effect: before the reads of a state, and after them.
    var reach = Int64.min
    for (place, read) in reads.enumerated() {
      let isNew = read.numbers != present
      if isNew {
        // Both are in order; a number that is there twice makes it wrong.
        guard Self.isStrictlyOrdered(read.numbers), contains(read.numbers, all: present) else {
          return false
        }
        let before = reach
        for number in read.numbers where isIn.insert(number).inserted {
          guard let known = adds[number], known.firstReturn >= before else { return false }
          reach = max(reach, known.begin)
        }
        present = read.numbers
      }
      if isNew || place == 0 {
        guard let last = latest(of: read.numbers, from: place, reach) else { return false }
        reach = last
      }
    }
    return numbers.allSatisfy { number in
      isIn.contains(number) || adds[number].map { $0.firstReturn >= reach } ?? true
    }
  }

  /// When all reads of a state, the first of which has this place, may have taken effect; nil if
  /// one of them returned before the state was there.
  private func latest(of numbers: [Int64], from place: Int, _ reach: Int64) -> Int64? {
    var latest = reach
    for read in reads[place...] {
      if read.numbers != numbers { break }
      guard read.to >= reach else { return nil }
      latest = max(latest, read.from)
    }
    return latest
  }

  private func contains(_ numbers: [Int64], all fewer: [Int64]) -> Bool {
    var place = 0
    for number in fewer {
      while place < numbers.count, numbers[place] < number { place += 1 }
      guard place < numbers.count, numbers[place] == number else { return false }
      place += 1
    }
    return true
  }

  private static func isStrictlyOrdered(_ numbers: [Int64]) -> Bool {
    zip(numbers, numbers.dropFirst()).allSatisfy { $0 < $1 }
  }
}
