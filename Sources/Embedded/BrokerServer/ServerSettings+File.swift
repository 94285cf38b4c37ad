import CanonicalJSON
package import Environment
import Hosts

extension ServerSettings {
  /// Takes over what the file at `path` says; what it leaves out stays as it is.
  package mutating func read(fileAt path: String) throws(SystemFailure) {
    guard let text = LocalHost().readText(path) else {
      throw SystemFailure(.unavailable, "cannot read \(path), the file of --config")
    }
    do throws(JSONError) {
      try read(JSONReader(try JSONValue(parsing: text), path: "settings"))
    } catch {
      throw SystemFailure(.failed, "\(path): \(error)")
    }
  }
}
