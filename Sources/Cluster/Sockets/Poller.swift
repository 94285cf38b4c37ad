import CLinux
package import Environment
import Glibc
import Hosts

/// What happened to a descriptor since the last report.
package struct Readiness: OptionSet, Sendable {
  /// The events of epoll.
  package let rawValue: UInt32
  /// There is something to read, or an end of it.
  package static let readable = Readiness(EPOLLIN)
  /// There is room for more.
  package static let writable = Readiness(EPOLLOUT)
  /// The connection failed.
  package static let failed = Readiness(EPOLLERR)
  /// Both directions are over.
  package static let hungUp = Readiness(EPOLLHUP)
  /// The other side sends no more.
  package static let halfClosed = Readiness(EPOLLRDHUP)
  fileprivate static let edgeTriggered = Readiness(EPOLLET)

  /// Events of epoll.
  package init(rawValue: UInt32) {
    self.rawValue = rawValue
  }

  private init(_ event: EPOLL_EVENTS) {
    rawValue = UInt32(event.rawValue)
  }
}

/// epoll, edge-triggered: a descriptor is reported once when it becomes ready, so that a stalled
/// connection whose peer died costs nothing while it waits.
package struct Poller: ~Copyable {
  private static let capacity = 256

  private let descriptor: Int32
  private let events: UnsafeMutablePointer<epoll_event>

  /// A poller that watches nothing yet.
  package init() throws(SystemFailure) {
    descriptor = epoll_create1(Int32(EPOLL_CLOEXEC))
    guard descriptor >= 0 else {
      throw SystemFailure(.failed, "cannot create an epoll descriptor: \(systemMessage())")
    }
    events = .allocate(capacity: Self.capacity)
  }

  deinit {
    events.deallocate()
    close(descriptor)
  }

  /// Reports `watched` under `token` from now on, at once if it is ready. Closing it ends that.
  package func add(_ watched: Int32, token: UInt64) throws(SystemFailure) {
    let interest: Readiness = [.readable, .writable, .halfClosed, .edgeTriggered]
    var event = epoll_event(events: interest.rawValue, data: epoll_data_t(u64: token))
    guard epoll_ctl(descriptor, EPOLL_CTL_ADD, watched, &event) == 0 else {
      throw SystemFailure(.failed, "cannot watch a descriptor: \(systemMessage())")
    }
  }

  /// Waits at most `milliseconds` and returns how many events there are.
  package func wait(milliseconds: Int32) -> Int {
    max(0, Int(epoll_wait(descriptor, events, Int32(Self.capacity), milliseconds)))
  }

  /// One event of the last wait.
  package func event(_ index: Int) -> (token: UInt64, readiness: Readiness) {
    (events[index].data.u64, Readiness(rawValue: events[index].events))
  }
}
