import Configurations
import Harness
import Testing
import YAMLDocuments

@Suite struct ConfFileTests {
  @Test(arguments: [
    "channel_max = 64\nheartbeat = 30\n",
    "heartbeat=30\r\n\r\n\tchannel_max\t=\t64  ",
    "\u{FEFF}# {{ managed }}\nheartbeat = 30 # it's short\nchannel_max = 64#c",
    "heartbeat = 5\nchannel_max = '64' # quoted\nheartbeat = 30",
    "channel_max = 64\nheartbeat = $(channel_max)\nheartbeat = 30",
  ])
  func layoutDoesNotMatter(text: String) throws {
    let files = try NodeFiles.reading(text)
    #expect(files.keptLines == ["channel_max=64", "heartbeat=30"])
    #expect(files.omittedKeys.isEmpty)
  }

  @Test func laterFilesOverrideEarlierOnes() throws {
    let files = try NodeFiles(
      conf: [
        NamedText(name: "10.conf", text: "heartbeat = 1\ninclude conf.d/*.conf"),
        NamedText(name: "20.conf", text: "\nheartbeat = 2"),
      ], advanced: nil, plugins: [], nodes: 3)
    #expect(files.keptLines == ["heartbeat=2"])
    #expect(files.configuration.settings.first?.origin.place == "20.conf:2")
    #expect(files.omittedKeys == ["include"])
  }

  @Test func substitutesOnlySettingsThatAreKept() throws {
    let files = try NodeFiles.reading(
      """
      a = 7
      b = $(a)0
      c = $(HOME)
      d = $(default_pass)
      e = $(e)$(e)
      default_pass = 'two#
      lines = 1'
      """)
    #expect(files.keptLines == ["a=7", "b=70"])
    #expect(files.omittedKeys == ["c", "d", "default_pass", "e"])
  }

  @Test(arguments: [
    ("default_pass hunter", "no `=`"), ("default pass = hunter", "invalid key"),
    ("hunter==", "missing value"), ("default_pass = #hunter", "missing value"),
    ("default_pass = hunter{{ name }}", "{{ name }}"), ("{% if name == 'hunter' %}", "template"),
    ("<%= name %>hunter", "<%= name %>"), ("heartbeat = ${NAME:-hunter}", "${NAME"),
    ("; hunter", "start with #"), ("{\"hunter\": 1}", "--definitions"),
    ("ERLANG_COOKIE=hunter", "rabbitmq-env.conf"), ("net_ticktime = hunter", "whole number"),
    ("net_ticktime = hunter$(NAME)", "cannot resolve the template placeholder $(NAME)"),
    ("cluster_partition_handling = hunter", "pause_minority"),
    ("cluster_partition_handling = pause_if_all_down", "nodes.1"),
  ])
  func refusesWithLineAndWithoutValue(line: String, hint: String) throws {
    let error = try #require(throws: DocumentError.self) {
      try NodeFiles.reading("# first\n\(line)\n")
    }
    #expect(error.file == "a.conf")
    #expect(error.line == 2)
    #expect(error.problem.contains(hint))
    #expect(!error.description.contains("hunter"))
  }
}
