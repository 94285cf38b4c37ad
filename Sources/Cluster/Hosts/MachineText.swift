import Environment

/// Reads what the files of a Linux machine say about it; nil for what they do not say.
enum MachineText {
  /// The name of the operating system, out of /etc/os-release.
  static func release(_ text: String) -> String? {
    value(of: "PRETTY_NAME", in: text, separator: "=").map { value in
      value.hasPrefix("\"") && value.hasSuffix("\"") && value.count > 1
        ? String(value.dropFirst().dropLast()) : value
    }
  }

  /// The model of the first processor, out of /proc/cpuinfo.
  static func processorModel(_ text: String) -> String? {
    value(of: "model name", in: text, separator: ":")
  }

  /// The bytes of memory, out of /proc/meminfo.
  static func memoryBytes(_ text: String) -> Int? {
    let words = value(of: "MemTotal", in: text, separator: ":")?.split(separator: " ")
    guard let words, words.count == 2, words[1] == "kB", let kilobytes = Int(words[0]) else {
      return nil
    }
    return kilobytes.multipliedReportingOverflow(by: 1024).partialValue
  }

  /// The type of the file system that holds an absolute path without links, out of /proc/mounts:
  /// that of the longest mount point above it, and of several there the last.
  static func fileSystem(of path: String, _ mounts: String) -> String? {
    var best: (length: Int, type: String)?
    for line in mounts.textLines {
      let fields = line.fields(separatedBy: " ")
      guard fields.count >= 3 else { continue }
      // Spaces in names are written in octal digits.
      let point = fields[1].split(separator: "\\040", omittingEmptySubsequences: false)
        .joined(separator: " ")
      let isAbove = point == "/" || path == point || path.hasBytePrefix(point + "/")
      if isAbove, point.count >= best?.length ?? 0 { best = (point.count, fields[2]) }
    }
    return best?.type
  }

  private static func value(
    of name: String, in text: String, separator: Character
  ) -> String? {
    for line in text.textLines {
      let parts = line.split(separator: separator, maxSplits: 1)
      guard parts.count == 2, parts[0].trimmingSpace == name else { continue }
      let value = parts[1].trimmingSpace
      return value.isEmpty ? nil : value
    }
    return nil
  }
}

extension LocalHost {
  /// The type of the file system that holds a path, e.g. `ext4`; nil if that cannot be told.
  package func fileSystem(of path: String) -> String? {
    guard let path = resolvedPath(path), let mounts = readText("/proc/mounts") else { return nil }
    return MachineText.fileSystem(of: path, mounts)
  }
}
