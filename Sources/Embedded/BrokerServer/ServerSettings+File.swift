import CanonicalJSON
package import Environment
import Hosts

extension ServerSettings {
  /// The largest configuration file, in bytes.
  private static let fileLimit = 1 << 20

  /// Takes over what the file at `path` says; what it leaves out stays as it is. `-` is standard
  /// input.
  package mutating func read(fileAt path: String) throws(SystemFailure) {
    let text: String
    do throws(TextInputError) {
      text = try TextInput.read(path, limit: Self.fileLimit)
    } catch {
      throw SystemFailure(error.isUnreadable ? .unavailable : .failed, "--config: \(error)")
    }
    let file = TextInput.name(of: path)
    guard !text.trimmingSpace.isEmpty else {
      throw SystemFailure(.failed, "\(file) is empty; expected a JSON object")
    }
    do throws(JSONError) {
      try read(JSONReader(try JSONValue(parsing: text), path: "settings"))
    } catch {
      throw SystemFailure(.failed, "\(file): \(error)")
    }
  }
}
