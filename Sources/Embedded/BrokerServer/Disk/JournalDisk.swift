import Broker
import Environment
import Hosts
import Locks

/// The journal's files on a thread of their own, so that clients and nodes are served while a sync
/// lasts. Events come back in the order of the actions.
final class JournalDisk: Sendable {
  private struct State {
    var actions: [JournalAction] = []
    var events: [JournalEvent] = []
    var failure: SystemFailure?
    var isEnding = false
    var isOver = false
  }

  private let state = Lock(State())
  private let work: WakePipe
  private let news: WakePipe

  /// Starts the thread; it wakes `news` when there are events.
  init(in directory: DataDirectory, planted: PlantedBugs, news: WakePipe) throws(SystemFailure) {
    guard let work = WakePipe() else {
      throw SystemFailure(.failed, "cannot create a pipe for disk I/O: \(systemMessage())")
    }
    self.work = work
    self.news = news
    guard startOwnThread({ self.run(in: directory, planted: planted) }) else {
      throw SystemFailure(.failed, "cannot start a thread for disk I/O")
    }
  }

  func perform(_ actions: [JournalAction]) {
    state.withLock { $0.actions += actions }
    work.wake()
  }

  /// What has happened since it was asked last; throws if the disk cannot be relied on any more.
  func takeEvents() throws(SystemFailure) -> [JournalEvent] {
    let (events, failure) = state.withLock { state in
      let events = state.events
      state.events = []
      return (events, state.failure)
    }
    if let failure { throw failure }
    return events
  }

  /// Lets the thread finish what it has, and end.
  func end() {
    state.withLock { $0.isEnding = true }
    work.wake()
    while !state.withLock({ $0.isOver }) { news.wait(milliseconds: 100) }
  }

  private func run(in directory: DataDirectory, planted: PlantedBugs) {
    var files = JournalFiles(in: directory, planted: planted)
    do throws(SystemFailure) {
      while let actions = next() {
        for action in actions {
          guard let event = try files.perform(action) else { continue }
          state.withLock { $0.events.append(event) }
          news.wake()
        }
      }
    } catch {
      state.withLock { $0.failure = error }
    }
    state.withLock { $0.isOver = true }
    news.wake()
  }

  /// Waits for actions; nil once there are no more, and none will come.
  private func next() -> [JournalAction]? {
    while true {
      let (actions, isEnding) = state.withLock { state in
        let actions = state.actions
        state.actions = []
        return (actions, state.isEnding)
      }
      if !actions.isEmpty { return actions }
      if isEnding { return nil }
      work.wait(milliseconds: -1)
    }
  }
}
