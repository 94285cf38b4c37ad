import Configurations
import Testing
import YAMLDocuments

@Suite struct FileMistakeTests {
  @Test(arguments: [
    ("# nothing\n", "no settings"),
    ("cluster_partition_handeling = autoheal", "\"cluster_partition_handling\""),
    ("net_tick_time = 5", "\"net_ticktime\""),
    ("[{rabbit, [{net_ticktime, 5}]}].", "\"kernel.net_ticktime\""),
    ("heartbeat = \"30\"", "double quotes"),
    ("heartbeat = $BEAT", "$BEAT"), ("heartbeat = $(BEAT)", "$(BEAT)"),
  ])
  func aLikelyMistakeGetsAWarning(text: String, warning: String) throws {
    #expect(try NodeFiles.reading(text).warnings.map { $0.contains(warning) } == [true])
  }

  @Test func similarKeysOfRabbitMQGetNone() throws {
    let keys = [
      "channel_max", "channel_max_per_node", "connection_max", "frame_max", "handshake_timeout",
    ]
    #expect(try NodeFiles.reading(keys.map { $0 + " = 9000\n" }.joined()).warnings == [])
  }

  @Test(arguments: ["$TICK", "${TICK}", "{{ tick }}", "{{tick}}", "<%= @tick %>"], [false, true])
  func aPlaceholderIsNamed(placeholder: String, isErlang: Bool) throws {
    let text =
      isErlang
      ? "[\n{kernel, [{net_ticktime, \(placeholder)}]}]." : "\nnet_ticktime = \(placeholder)"
    let error = try #require(throws: DocumentError.self) { try NodeFiles.reading(text) }
    #expect(error.line == 2 && error.problem.contains(placeholder))
  }

  @Test func tripleQuotesEncloseQuotesAndLines() throws {
    let text =
      "management.csp.policy = '''\na 'self';\nframe_max = 1\n''' # b\nheartbeat = '''\n30\n'''\n"
    #expect(try NodeFiles.reading(text).keptLines == ["heartbeat=30"])
    #expect(throws: DocumentError.self) { try NodeFiles.reading("a = '''\nheartbeat = 30\n") }
  }
}
