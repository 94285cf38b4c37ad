import Configurations
import Harness
import Testing
import YAMLDocuments

@Suite struct AdvancedFileTests {
  @Test(arguments: [
    ("1_000", "1000"), ("16#fF", "255"), ("-2#101", "-5"), ("$a", "97"), ("$\\n", "10"),
    ("$%", "37"), ("0.40", "0.4"), ("1.5E3", "1500.0"), ("1.0e-9", "1.0e-9"), ("'true'", "true"),
    ("99999999999999999999", "99999999999999999999"), ("{ 400 , % why\n 200 }", "{400,200}"),
    ("{absolute, \"1\" \"\\x47\\102\"}", "{absolute,\"1GB\"}"),
    ("<< \"quorum\"/utf8 >>", "<<\"quorum\">>"), ("#{a=>[ ], b => #{}}", "#{a => [],b => #{}}"),
  ])
  func normalizesTerms(written: String, expected: String) throws {
    let files = try NodeFiles.reading(advanced: "% top\r\n[{rabbit, [{k, \(written)}]}].\r\n")
    #expect(files.keptTerms == ["rabbit.k=\(expected)"])
    try files.configuration.checkSafety()
  }

  @Test func eitherOptionTakesAClassicFile() throws {
    let text = "%% classic\n[{rabbit, [{heartbeat, 1}, {heartbeat, 9}, {default_pass, \"%\"}]}]."
    let files = try NodeFiles.reading(text)
    #expect(files.keptTerms == ["rabbit.heartbeat=9"])
    #expect(try files.configuration == NodeFiles.reading(advanced: text).configuration)
  }

  @Test(arguments: [
    ("[{rabbit, [{a, 1},]}].", "comma"), ("[{rabbit, [{a, Hunter}]}].", "Erlang term"),
    ("[{rabbit, [{a, \"Hunter}]}].\n\n", "closing"), ("[{rabbit, []}]", "`.`"),
    ("[{rabbit, [\"Hunter\"]}].", "{key, Value}"), ("[]. [].", "nothing after"),
    ("[{rabbit, [{a, {{ b }}}]}].", "template"), ("[{rabbit, [{a, <%= b %>}]}].", "template"),
    ("[{% if a %}\n{rabbit, []}].", "template"), ("default_pass = Hunter", "--rabbitmq-conf"),
    ("[{rabbit, [{a, 99#1}]}].", "base"), ("[{kernel, [{net_ticktime, 0}]}].", "whole number"),
    ("[{rabbit, [" + String(repeating: "[", count: 5000), "nesting"),
  ])
  func refusesWithLineAndWithoutValue(text: String, hint: String) throws {
    let error = try #require(throws: DocumentError.self) {
      try NodeFiles.reading(advanced: "\n" + text)
    }
    #expect(error.file == "a.config")
    #expect(error.line == 2)
    #expect(error.problem.contains(hint))
    #expect(!error.description.contains("Hunter"))
  }
}
