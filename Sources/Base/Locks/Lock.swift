#if TSAN
  import Glibc
#endif
package import Synchronization

/// A value that one thread at a time may use: `Synchronization.Mutex`.
///
/// The thread sanitizer does not see the futex behind that on Linux and would report a race at each
/// use. Built with `-D TSAN` a pthread mutex, which it knows, is held around it.
package struct Lock<Value: ~Copyable>: ~Copyable, Sendable {
  /// What does it.
  @usableFromInline package let mutex: Mutex<Value>
  #if TSAN
    /// What the sanitizer knows.
    @usableFromInline package let outer = PosixMutex()
  #endif

  /// A lock that nobody holds.
  @inlinable package init(_ initial: consuming sending Value) {
    mutex = Mutex(initial)
  }

  /// Waits until nobody uses the value, uses it and returns what `body` returns.
  ///
  /// A thread that holds the lock must not ask for it again.
  @inlinable package borrowing func withLock<Result: ~Copyable, Failure: Error>(
    _ body: (inout sending Value) throws(Failure) -> sending Result
  ) throws(Failure) -> sending Result {
    #if TSAN
      outer.lock()
      defer { outer.unlock() }
    #endif
    return try mutex.withLock(body)
  }
}

#if TSAN
  /// A pthread mutex at an address of its own.
  @usableFromInline package struct PosixMutex: ~Copyable, Sendable {
    private let address: UInt

    init() {
      let place = UnsafeMutablePointer<pthread_mutex_t>.allocate(capacity: 1)
      pthread_mutex_init(place, nil)
      address = UInt(bitPattern: place)
    }

    deinit {
      pthread_mutex_destroy(place)
      place.deallocate()
    }

    private var place: UnsafeMutablePointer<pthread_mutex_t> {
      guard let place = UnsafeMutablePointer<pthread_mutex_t>(bitPattern: address) else {
        preconditionFailure("a mutex has an address")
      }
      return place
    }

    /// Waits until nobody holds it.
    @usableFromInline package func lock() { pthread_mutex_lock(place) }
    /// Lets the next one have it.
    @usableFromInline package func unlock() { pthread_mutex_unlock(place) }
  }
#endif
