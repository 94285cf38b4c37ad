import Operations

/// Gives the processes of a Jepsen history sessions and clients.
///
/// Each process is a session. A client is what Jepsen calls a thread: when an `:info` has retired
/// a process, the next new process is the same client again.
struct JepsenRoster: Sendable {
  struct Member: Hashable, Sendable {
    var session: SessionID
    var client: ClientID
    /// The position of the process's first operation.
    var first: Int32
    /// The position of the operation that retires it; -1 if none does.
    var last: Int32 = -1
  }

  /// Whether each client enqueues anything.
  private(set) var publishes: [Bool] = []
  /// The process of each session.
  private(set) var processes: [Int64] = []
  /// By session.
  private var members: [Member] = []
  /// The session of each small process number; -1 for none.
  private var dense: [Int32] = []
  /// The sessions of processes whose numbers are negative or large.
  private var others: [Int64: Int32] = [:]
  /// The position of each process's last operation; empty unless the order is in doubt.
  private var ends: [Int64: Int] = [:]
  private var draining: Set<Int64> = []
  private var retired: Set<Int64> = []
  private var free: [ClientID] = []

  /// An empty roster, to which the operations of `history` are then added in order.
  init(for history: JepsenHistory) {
    guard history.isOrderInDoubt else { return }
    for place in history.operations.indices {
      if case .client(let process) = history.operations[place].process { ends[process] = place }
    }
  }

  /// Adds the next operation and returns its client.
  @inline(always)
  mutating func add(
    _ process: Int64, _ type: JepsenType, _ function: JepsenFunction, at place: Int
  ) -> ClientID {
    let session = self.session(of: process) ?? join(process, at: place)
    let client = members[session].client
    if function == .enqueue, !publishes[Int(client.rawValue)] {
      publishes[Int(client.rawValue)] = true
    }
    if type == .info || function == .drain || !ends.isEmpty {
      track(session, type, function, at: place)
    }
    return client
  }

  /// The session and client of a process that was added.
  @inline(always)
  func member(_ process: Int64) -> Member {
    guard let session = session(of: process) else {
      preconditionFailure("process \(process) is not in the roster")
    }
    return members[session]
  }

  @inline(always)
  private func session(of process: Int64) -> Int? {
    guard process >= 0, process < JepsenPairing.dense else {
      return others[process].map { Int($0) }
    }
    guard process < dense.count, dense[Int(process)] >= 0 else { return nil }
    return Int(dense[Int(process)])
  }

  private mutating func join(_ process: Int64, at place: Int) -> Int {
    let client = free.popLast() ?? ClientID(UInt32(publishes.count))
    if client.rawValue == publishes.count { publishes.append(false) }
    let session = members.count
    members.append(Member(session: SessionID(UInt32(session)), client: client, first: Int32(place)))
    processes.append(process)
    if process >= 0, process < JepsenPairing.dense {
      while dense.count <= process { dense.append(-1) }
      dense[Int(process)] = Int32(session)
    } else {
      others[process] = Int32(session)
    }
    return session
  }

  /// Follows drains and retirements.
  private mutating func track(
    _ session: Int, _ type: JepsenType, _ function: JepsenFunction, at place: Int
  ) {
    let process = processes[session]
    // A dequeue inside a drain ends nothing but itself.
    if type == .info, function != .dequeue || !draining.contains(process) {
      if ends.isEmpty {
        free.append(members[session].client)
        members[session].last = Int32(place)
      } else {
        // Where its operations may overlap it may still end another.
        retired.insert(process)
      }
    }
    if ends[process] == place, retired.contains(process) { members[session].last = Int32(place) }
    if function == .drain {
      if type == .invoke { draining.insert(process) } else { draining.remove(process) }
    }
  }
}
