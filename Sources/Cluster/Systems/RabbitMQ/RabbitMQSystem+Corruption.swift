package import Environment
package import Harness
import Hosts
package import Operations
import SystemControl

extension RabbitMQSystem: FileCorruption {
  /// The endings of the files of quorum queues, and of those of classic queues.
  private static func formats(of role: DataFileRole) -> [[String]] {
    switch role {
    case .log: [[".wal"], [".jif", ".idx", ".qi"]]
    case .segment: [[".segment"], [".rdq", ".qs"]]
    case .snapshot: [["/snapshot.dat"]]
    }
  }

  /// The metadata store is left alone, and so are files that hold only a header.
  package func dataFiles(_ roles: [DataFileRole], of node: NodeID) async throws(SystemFailure)
    -> [String]
  {
    let script = #"""
      find . -type f -size +64c \( -path '*/quorum/*' -o -path '*/msg_stores/*' \
        -o -path '*/stream/*' \) -printf '%s %P\n' | sort -rn | cut -d ' ' -f 2-
      """#
    let paths = try await runInData(of: node, script).textLines
    let isOfStream: (String) -> Bool = { $0.fields(separatedBy: "/").contains("stream") }
    let files = roles.flatMap(Self.formats(of:)).compactMap { endings in
      paths.first { !isOfStream($0) && endings.contains(where: $0.hasSuffix) }
    }
    // A stream's segments are its log.
    return files
      + paths.filter { roles != [.snapshot] && isOfStream($0) && $0.hasSuffix(".segment") }.prefix(
        1)
  }

  package func corrupt(_ file: String, of node: NodeID, by damage: FileDamage, seed: UInt64)
    async throws(SystemFailure)
  {
    guard try await processes.runningProcess(of: node) == nil else {
      throw SystemFailure(.failed, "the files of \(node) cannot be corrupted: it is running")
    }
    var draws = SeededGenerator(seed: seed, stream: 0x666C_6970)
    let size = max(8, try await fingerprint(of: file, on: node).size)
    if damage == .truncate {
      _ = try await runInData(
        of: node, #"truncate -s "$2" "./$1" && sync "./$1""#,
        [file, "\(size - 1 - draws.index(of: size / 2))"])
      return
    }
    let script = #"""
      file=./$1; shift
      for bit; do
        byte=$(($(od -An -tu1 -j $((bit / 8)) -N 1 "$file") ^ 1 << bit % 8))
        printf "\\$(printf %o $byte)" | dd of="$file" bs=1 seek=$((bit / 8)) conv=notrunc,fsync
      done
      """#
    // One bit in each eighth of the file.
    _ = try await runInData(
      of: node, script, [file] + (0..<8).map { "\($0 * size + draws.index(of: size))" })
  }

  package func fingerprint(of file: String, on node: NodeID) async throws(SystemFailure) -> (
    size: Int, checksum: UInt32
  ) {
    let numbers = try await runInData(of: node, #"cksum < "./$1""#, [file]).split(
      whereSeparator: \.isWhitespace
    ).compactMap { Int($0) }
    guard numbers.count == 2 else { throw SystemFailure(.failed, "cannot read \(file) of \(node)") }
    return (numbers[1], UInt32(truncatingIfNeeded: numbers[0]))
  }

  private func runInData(of node: NodeID, _ script: String, _ arguments: [String] = [])
    async throws(SystemFailure) -> String
  {
    let command = Command(
      "/bin/sh", ["-ec", script, "sh"] + arguments, environment: ["PATH": "/usr/bin:/bin"],
      workingDirectory: layout.places.dataDirectory(of: node))
    let result = try await processes.program(of: node).host.run(command, timeout: .seconds(60))
    if result.succeeded { return result.output }
    throw SystemFailure(
      .failed,
      "cannot corrupt the files of \(node) (\(result.ending)): \(result.errors.suffix(300))")
  }
}
