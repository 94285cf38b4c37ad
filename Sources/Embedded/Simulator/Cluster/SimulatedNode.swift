import Broker
import Environment
import Harness
import Operations

/// The host of one node: its disk, and the process that runs there, if one does.
///
/// What reaches a process that stands still waits for it, as in the buffers of its system.
final class SimulatedNode {
  let id: NodeID
  /// Its name in the cluster.
  let name: String
  /// The process, once it has booted.
  var process: SimulatedProcess?
  /// What its members had come to when they were looked at last.
  var seenChanges = -1
  /// What the processes that have ended had counted.
  private(set) var pastTransitions = TransitionCounts()
  /// Whether there is a process, whatever it does.
  private(set) var isUp = false
  /// How often a process was started.
  private(set) var lives = 0
  private(set) var isSuspended = false
  /// The queues whose replica it has discarded since its journal was last seen to be synced. A
  /// confirm that was waiting for the disk then belongs to the former replica.
  var discardedQueues: [UInt32] = []
  /// From when on the node is compared with its disk again.
  var nextRecoveryCheck = Instant.zero
  var clock = NodeClock()
  /// Its last answer about queues, until its next step; kept only in sparse runs.
  var queueReports: (names: [String]?, reports: [QueueReport])?
  var disk = SimulatedDisk()
  var diskHealth = DiskHealth()
  /// Whether a write of the latest process has failed with ENOSPC since its last sync.
  var hasRejectedWrite = false
  /// Whether the latest process has met EIO, and so exits or has exited.
  var hasIOError = false
  /// When the disk has done what it was told; one thing follows the other.
  var diskFreeAt = Instant.zero
  /// Its connections with clients, by number.
  var clients: [SimulatedConnection] = []
  /// Its connections with other nodes, by their numbers; unused at its own place and at 0.
  var peers: [SimulatedPeer]
  var tick: (at: Instant, timer: UInt64)?
  /// What came while it stood still.
  private var arrivals: [() -> Void] = []

  init(_ id: NodeID, of count: Int) {
    self.id = id
    name = id.description
    peers = Array(repeating: SimulatedPeer(), count: count + 1)
  }

  /// Whether it has booted: its system accepts connections, even while it stands still.
  var accepts: Bool { process != nil }
  /// Whether it serves clients.
  var serves: Bool { accepts && !isSuspended }

  func begin() {
    lives += 1
    hasRejectedWrite = false
    hasIOError = false
    isSuspended = false
    isUp = true
  }

  /// The process is gone, with all that only it knew.
  func end() {
    if let process { pastTransitions.merge(process.ask { $0.transitionCounts }) }
    isUp = false
    process = nil
    queueReports = nil
    seenChanges = -1
    isSuspended = false
    arrivals = []
    clients = []
    for place in peers.indices { peers[place] = SimulatedPeer() }
  }

  func suspend() { isSuspended = isUp }

  func resume() {
    isSuspended = false
    let waiting = arrivals
    arrivals = []
    for arrival in waiting { arrival() }
  }

  /// Does something when the process of this life gets to it; never if it ends before.
  func reach(life: Int, _ arrival: @escaping () -> Void) {
    guard life == lives, isUp else { return }
    if isSuspended { arrivals.append(arrival) } else { arrival() }
  }

  /// The connection with a client that has this number; nil if it is gone.
  func client(_ link: ClientLink) -> SimulatedConnection? {
    let low = clients.firstPlace { $0.link.number < link.number }
    return low < clients.count && clients[low].link == link ? clients[low] : nil
  }
}

/// A node that runs. Who asks it something does so in place: a copy takes longer than most steps.
final class SimulatedProcess {
  var node: BrokerNode

  init(_ node: BrokerNode) {
    self.node = node
  }

  func ask<Answer>(_ question: (inout BrokerNode) -> Answer) -> Answer { question(&node) }
}

/// What one node knows of its connection with another.
struct SimulatedPeer {
  /// The number of the connection; nil if there is none.
  var connection: UInt64?
  /// The number of the attempt to make one, and since when.
  var attempt: (connection: UInt64, since: Instant)?
  /// When something came last.
  var lastHeard = Instant.zero
  /// The last connection is gone, and the node has not been told yet.
  var hasUntoldLoss = false
}

/// One connection of a client with a node, as both ends see it.
final class SimulatedConnection {
  let node: NodeID
  /// What the client is told.
  private(set) var report: (ClientNews) -> Void
  /// By what the node knows it, and in which life; none before it was accepted.
  var link = ClientLink(0)
  var life = 0
  var isOpenAtClient = true
  var isOpenAtNode = false
  /// What the node does not read yet; nil if it reads.
  var unread: [[UInt8]]?
  /// How many bytes the client has taken without the node being told.
  var taken = 0

  /// What a client hears of its connection.
  enum ClientNews {
    case connected
    case refused(String)
    case bytes([UInt8])
    case ended(String)
  }

  init(node: NodeID, report: @escaping (ClientNews) -> Void) {
    self.node = node
    self.report = report
  }

  /// Lets go of the client, who hears nothing more.
  func forgetClient() { report = { _ in } }

  /// Tells the client that it is over, once.
  func endAtClient(_ reason: String) {
    guard isOpenAtClient else { return }
    isOpenAtClient = false
    report(.ended(reason))
  }
}
