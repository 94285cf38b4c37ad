import RunFiles
import Environment
import Glibc
import Hosts
import Store

/// Puts the node logs of a shared cluster into the directories of its runs.
struct ClusterLogs: Sendable {
  /// The most that one run may add to a log that is copied.
  private static let mostBytes = 64 << 20

  /// How many bytes of each log earlier runs have received.
  private var copied: [String: Int] = [:]

  /// Copies what was logged since the last call; false if that failed. A hard link would keep
  /// growing after the run's manifest is written.
  mutating func copyNewLines(of cluster: RunDirectory, into run: RunDirectory) -> Bool {
    for path in Self.logs(of: cluster, makingFoldersIn: run) {
      let start = copied[path] ?? 0
      let bytes = LocalHost().read("\(cluster.path)/\(path)", from: start, limit: Self.mostBytes)
      guard let bytes, bytes.count < Self.mostBytes,
        (try? run.write(bytes, to: "\(run.path)/\(path)")) != nil
      else { return false }
      copied[path] = start + bytes.count
    }
    return true
  }

  /// Links the whole logs of a stopped cluster. What cannot be linked is still where the run's
  /// environment says.
  static func link(of cluster: RunDirectory, into run: RunDirectory) {
    for path in logs(of: cluster, makingFoldersIn: run) {
      unlink("\(run.path)/\(path)")
      _ = Glibc.link("\(cluster.path)/\(path)", "\(run.path)/\(path)")
    }
  }

  private static func logs(of cluster: RunDirectory, makingFoldersIn run: RunDirectory) -> [String]
  {
    var paths: [String] = []
    for path in RunManifest.files(in: cluster) {
      let folders = path.fields(separatedBy: "/").dropLast()
      guard folders.last == "logs" else { continue }
      try? RunDirectory.makeDirectories("\(run.path)/\(folders.joined(separator: "/"))")
      paths.append(path)
    }
    return paths
  }
}
