import Broker
import CanonicalJSON
import Environment
import Glibc
import Sockets

/// Who asks and commands the node beside AMQP, over a unix socket; see `NodeControl`.
final class ControllerTable {
  private static let mostControllers = 64
  private static let longestLine = 1 << 20

  private struct Controller {
    let client: ControlClient
    /// How many of its requests are not answered yet.
    var open = 0
  }

  private let port: ControlPort
  private var controllers: [UInt64: Controller] = [:]
  private var lastNumber: UInt64 = 0
  /// Whose request has which number.
  private var askers: [UInt64: UInt64] = [:]
  /// 0 is the program's own.
  private var lastRequest: UInt64 = 0
  /// Whether somebody may wait of whom nothing more is reported.
  private var othersWait = false

  init(at path: String) throws(SystemFailure) {
    port = try ControlPort(at: path, owner: "a node")
  }

  /// Listens where the settings say. A node also runs without the default socket, which some file
  /// systems cannot hold.
  static func open(_ settings: ServerSettings, log: ServerLog) throws(SystemFailure)
    -> ControllerTable?
  {
    if let path = settings.controlPath { return try ControllerTable(at: path) }
    do throws(SystemFailure) {
      return try ControllerTable(at: ServerSettings.defaultControlPath(in: settings.directory))
    } catch {
      log(.warning, "stoat ctl is unavailable: \(error); choose a socket with --control")
      return nil
    }
  }

  func watch(with poller: borrowing Poller) throws(SystemFailure) {
    try poller.add(port.descriptor, token: Token.controlPort)
  }

  func accept(watching poller: borrowing Poller) {
    othersWait = false
    while controllers.count < Self.mostControllers {
      let descriptor = port.accept()
      if descriptor < 0 {
        othersWait = errno != EAGAIN
        return
      }
      lastNumber += 1
      let client = ControlClient(descriptor, longestLine: Self.longestLine)
      guard (try? poller.add(descriptor, token: Token.controller(lastNumber))) != nil else {
        continue
      }
      controllers[lastNumber] = Controller(client: client)
    }
    othersWait = true
  }

  /// Hears what a controller wants, and sends what it has not taken yet.
  func serve(_ number: UInt64, watching poller: borrowing Poller, for node: inout RunningNode) {
    guard let client = controllers[number]?.client else { return }
    let lines = client.readLines {
      client.answer([Self.refusal("a line is longer than \(Self.longestLine) bytes")])
    }
    for line in lines where !line.isEmpty {
      do throws(JSONError) {
        let request = JSONReader(try JSONValue(parsing: line), path: "request")
        let wanted = try ControlRequest(request)
        lastRequest += 1
        askers[lastRequest] = number
        controllers[number]?.open += 1
        node.tell(.control(ControlNumber(lastRequest), wanted))
      } catch {
        client.answer([Self.refusal("\(error)")])
      }
    }
    client.flush()
    endIfDone(number)
    if othersWait { accept(watching: poller) }
  }

  func answer(_ request: ControlNumber, _ answer: ControlAnswer) {
    guard let asker = askers.removeValue(forKey: request.number) else { return }
    controllers[asker]?.client.answer([answer.json.text()])
    controllers[asker]?.open -= 1
    endIfDone(asker)
  }

  private func endIfDone(_ number: UInt64) {
    guard let controller = controllers[number], controller.open == 0, controller.client.isDone
    else { return }
    controllers[number] = nil
  }

  private static func refusal(_ reason: String) -> String {
    ControlAnswer.refused(reason).json.text()
  }
}
