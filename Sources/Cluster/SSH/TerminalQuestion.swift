import Glibc
import Locks

extension SSHOptions {
  /// Asks at a terminal without showing what is typed; nil if there is no terminal at `path`.
  ///
  /// An empty line, Ctrl-C and Ctrl-D are no answer.
  package static func question(at path: String = "/dev/tty") -> Question? {
    let descriptor = open(path, O_RDWR | O_NOCTTY | O_CLOEXEC)
    guard descriptor >= 0 else { return nil }
    defer { close(descriptor) }
    guard isatty(descriptor) == 1 else { return nil }
    return { prompt in turn.withLock { _ in ask(prompt, at: path) } }
  }

  /// Several hosts may ask at the same time.
  private static let turn = Lock(())

  private static func ask(_ prompt: String, at path: String) -> String? {
    let descriptor = open(path, O_RDWR | O_NOCTTY | O_CLOEXEC)
    guard descriptor >= 0 else { return nil }
    defer { close(descriptor) }
    var usual = termios()
    guard tcgetattr(descriptor, &usual) == 0 else { return nil }
    var silent = usual
    // Without signals, too: a program that Ctrl-C ended here would leave the terminal like this.
    silent.c_lflag &= ~tcflag_t(ECHO | ICANON | ISIG)
    tcsetattr(descriptor, TCSAFLUSH, &silent)
    defer { tcsetattr(descriptor, TCSAFLUSH, &usual) }
    write(descriptor, prompt + ": ", prompt.utf8.count + 2)
    defer { write(descriptor, "\n", 1) }
    return line(from: descriptor)
  }

  private static func line(from descriptor: Int32) -> String? {
    var bytes: [UInt8] = []
    var byte: UInt8 = 0
    while read(descriptor, &byte, 1) == 1 {
      switch byte {
      case UInt8(ascii: "\n"), UInt8(ascii: "\r"):
        return bytes.isEmpty ? nil : String(decoding: bytes, as: UTF8.self)
      case 3, 4: return nil
      case 8, 127: _ = bytes.popLast()
      default: bytes.append(byte)
      }
    }
    return nil
  }
}
