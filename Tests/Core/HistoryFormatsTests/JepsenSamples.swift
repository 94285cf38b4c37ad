@testable import HistoryFormats

/// One history in every syntax that the entry reader accepts.
enum JepsenSamples {
  /// The client entries of every sample: process, type, function and value.
  static let expected = [
    "0 invoke cas [7 [nil 3]]", "1 invoke put \"ü \\\"x\\\"\"", "0 ok cas [7 [nil 3]]",
    "1 info put \"ü \\\"x\\\"\"", "12 invoke read nil", "12 ok read -1234567890123",
  ]

  private static let lines = [
    "0\t:invoke\t:cas\t[7 [nil 3]]", "1\t:invoke\t:put\t\"ü \\\"x\\\"\"",
    ":nemesis\t:info\t:start\tcut {n1", "0   :ok     :cas    [7 [nil 3]]",
    "1\t:info\t:put\t\"ü \\\"x\\\"\"\tindeterminate: (timed out\n\tat Client.put(Client.java:3)",
    "12\t:invoke\t:read\tnil", "12\t:ok\t:read\t-1234567890123",
  ]

  private static let maps = [
    #"{:index 0, :time 5, :type :invoke, :process 0, :f :cas, :value [7 [nil 3]]}"#,
    #"{:process 1 :type :invoke :f :put :key "k" :value "ü \"x\"" :node {"n1" 1.5}}"#,
    #"{:process :nemesis, :type :info, :f :start, :value #{:n1}}"#,
    #"#jepsen.history.Op{:value (7, [nil 3]), :f :cas, :type :ok, :process 0}"#,
    #"{:process 1, :type :info, :f :put, :value "ü \"x\"", :error [:timeout 5]}"#,
    #"{:process 12, :type :invoke, :f :read, :foo 1}"#,
    #"{:process 12, :type :ok, :f :read, :value -1234567890123}"#,
  ]

  private static let objects = [
    #"{"index":0,"time":5,"type":"invoke","process":0,"f":"cas","value":[7,[null,3]]}"#,
    #"{"process":1,"type":"invoke","f":"put","value":"\u00fc \"x\"","node":{"n1":[-1.5]}}"#,
    #"{"process":"nemesis","type":"info","f":"start","value":{"n1":true}}"#,
    #"{ "value" : [ 7 , [ null , 3 ] ] , "f" : ":cas" , "type" : ":ok" , "process" : 0 }"#,
    #"{"process":1,"type":"info","f":"put","value":"ü \"x\"","error":["timeout",5]}"#,
    #"{"process":12,"type":"invoke","f":"read","time":null}"#,
    #"{"process":12,"type":"ok","f":"read","value":-1234567890123}"#,
  ]

  static let all: [(syntax: JepsenSyntax, text: String)] = [
    (.edn, file(maps)),
    (.edn, "; comment\n[" + maps.joined(separator: "\n ") + "]\n"),
    (.json, file(objects)),
    (.json, "[\n" + objects.joined(separator: ",\n") + "\n]\n"),
    (.text, file(lines)),
    (.oldLog, "INFO  jepsen.core - Starting\n" + file(lines, prefix: "INFO  jepsen.util - ")),
    (
      .log,
      "2024-01-05 10:00:00,000{GMT}\tINFO\t[main] jepsen.core: Test:\n{:type :info, :f :start}\n"
        + file(lines, prefix: "2024-01-05 10:00:01,000{GMT}\tINFO\t[jepsen worker 0] jepsen.util: ")
    ),
    (
      .log,
      "$ lein run test\nINFO [2024-01-05 10:00:00,000] main - jepsen.util Waiting for 3 nodes\n"
        + file(lines, prefix: "INFO [2024-01-05 10:00:01,000] jepsen worker 0 - jepsen.util ")
    ),
  ]

  private static func file(_ lines: [String], prefix: String = "") -> String {
    lines.map { "\(prefix)\($0)\n" }.joined()
  }

  /// The client entries in the form of `expected`.
  static func summary(_ read: JepsenEntries) -> [String] {
    read.entries.filter { $0.process != .nemesis }.map { entry in
      let function = read.terms.text(entry.function)
      return "\(entry.process) \(entry.type.name) \(function) \(read.terms.edn(entry.value))"
    }
  }

  /// The entries of a file, or its error. With `splitAt`, the reader also parses at that offset.
  static func read(_ bytes: [UInt8], splitAt split: Int? = nil) -> Result<
    JepsenEntries, JepsenError
  > {
    var reader = JepsenEntryReader()
    var output = JepsenEntries()
    do throws(JepsenError) {
      try reader.receive(bytes.prefix(split ?? 0), into: &output)
      if split != nil { _ = try reader.flush(into: &output) }
      try reader.receive(bytes.dropFirst(split ?? 0), into: &output)
      try reader.finish(into: &output)
      return .success(output)
    } catch {
      return .failure(error)
    }
  }
}
