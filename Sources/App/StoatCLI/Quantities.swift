import ArgumentParser
import Environment
import Scenarios

/// A length of time on the command line: `250ms`, `5s`, `2m`, `1h`.
struct TimeSpan: ExpressibleByArgument {
  var duration: Duration

  init?(argument: String) {
    guard let duration = Duration(written: argument) else { return nil }
    self.duration = duration
  }
}

/// An amount of memory on the command line: `512MiB`, `4GiB`.
struct ByteCount: ExpressibleByArgument {
  var bytes: Int

  private static let units = [("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10)]

  init(bytes: Int) {
    self.bytes = bytes
  }

  init?(argument: String) {
    for (name, size) in Self.units where argument.hasSuffix(name) {
      guard let count = Int(argument.dropLast(name.count)), (1...(1 << 20)).contains(count) else {
        return nil
      }
      bytes = count * size
      return
    }
    return nil
  }

  /// As it is written on the command line.
  var text: String {
    let unit = Self.units.first { bytes.isMultiple(of: $0.1) }
    return unit.map { "\(bytes / $0.1)\($0.0)" } ?? "\(bytes) bytes"
  }
}

/// A seed on the command line: decimal, or hexadecimal after `0x`.
struct Seed: ExpressibleByArgument {
  var value: UInt64

  init(value: UInt64) {
    self.value = value
  }

  var defaultValueDescription: String { "\(value)" }

  init?(argument: String) {
    let isHex = argument.hasPrefix("0x")
    guard let number = isHex ? UInt64(argument.dropFirst(2), radix: 16) : UInt64(argument) else {
      return nil
    }
    value = number
  }
}

/// Seeds on the command line: `1..10` for a range with both ends, `1,5,9` for a list, or both.
struct SeedList: ExpressibleByArgument {
  var values: [UInt64]

  /// The most seeds that are run one after the other.
  private static let most: UInt64 = 10_000

  init?(argument: String) {
    values = []
    for word in argument.split(separator: ",", omittingEmptySubsequences: false) {
      let ends = word.split(separator: ".", omittingEmptySubsequences: false).map(String.init)
      let isRange = ends.count == 3 && ends[1].isEmpty
      guard isRange || ends.count == 1, let first = Seed(argument: ends[0])?.value,
        let last = Seed(argument: ends[ends.count - 1])?.value, first <= last,
        last - first < Self.most, UInt64(values.count) + last - first < Self.most
      else { return nil }
      values += first...last
    }
    if Set(values).count < values.count { return nil }
  }
}

/// `name=value` for a parameter of a workload.
struct Assignment: ExpressibleByArgument {
  var choice: ParameterChoice

  init?(argument: String) {
    let parts = argument.split(separator: "=", maxSplits: 1).map(String.init)
    guard parts.count == 2 else { return nil }
    choice = ParameterChoice(parts[0], parts[1])
  }
}
