import Hosts
import Glibc

/// Things that are worked on at the same time, and answered in their order.
package struct ParallelWork<Item: Sendable> {
  private let items: [Item]
  private let jobs: Int

  /// `jobs` of them are worked on at a time; one a core if that is nil.
  package init(_ items: [Item], jobs: Int?) {
    self.items = items
    self.jobs = jobs ?? LocalHost.processors
  }

  /// How many are worked on at the same time.
  package var atATime: Int { min(jobs, items.count) }

  /// Does `work` for each, and gives what came of it to `take`, in the order of the items and as
  /// soon as all before it are done.
  package func forEach<Answer: Sendable>(
    _ work: @escaping @Sendable (Item) async -> Answer, take: (Answer) -> Void
  ) async {
    await withTaskGroup(of: (Int, Answer).self) { group in
      var begun = 0
      var waiting: [Int: Answer] = [:]
      var taken = 0
      // Answers that wait for an earlier one are not many: nobody runs further ahead than this.
      let ahead = jobs * 16
      while taken < items.count {
        while begun < items.count, begun - taken < ahead, begun - taken - waiting.count < jobs {
          let (place, item) = (begun, items[begun])
          group.addTask { (place, await work(item)) }
          begun += 1
        }
        guard let (place, answer) = await group.next() else { return }
        waiting[place] = answer
        while let next = waiting.removeValue(forKey: taken) {
          take(next)
          taken += 1
        }
      }
    }
  }
}
