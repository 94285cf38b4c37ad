import Harness
import Testing

@Suite struct ErlangFunctionTests {
  @Test(arguments: [
    ("ra_log:append", "ra_log:append", "{ra_log, append, '_'}"),
    (" ra_log : append / 2 ", "ra_log:append/2", "{ra_log, append, ['_', '_']}"),
    ("ra_log:append(_,_)", "ra_log:append/2", "{ra_log, append, ['_', '_']}"),
    ("a:b()", "a:b/0", "{a, b, []}"),
    ("a:b(next,_, -2)", "a:b(next, _, -2)", "{a, b, [next, '_', -2]}"),
    ("a:'-init/1-fun-0-'/1", "a:'-init/1-fun-0-'/1", "{a, '-init/1-fun-0-', ['_']}"),
    ("a:'-init/1-fun-0-'", "a:'-init/1-fun-0-'", "{a, '-init/1-fun-0-', '_'}"),
    ("'a':b(end, 'DOWN')", "a:b('end', 'DOWN')", "{a, b, ['end', 'DOWN']}"),
  ])
  func eachSpellingHasOneMeaning(text: String, written: String, term: String) throws {
    let function = try #require(ErlangFunction(text))
    #expect(function.description == written && function.term == term)
    #expect(ErlangFunction(written) == function)
  }

  @Test(arguments: [
    "", "append", "a:", ":b", "A:b", "a:b/", "a:b/-1", "a:b/256", "a:b(", "a:b(,)", "a:b(X)",
    "a:b({x})", "a:b(halt())", "a:b, halt()", "a:b(\"x\")", "a:b('$1')", "a:'_'", "a:'b', c, 'd'",
    "a:b\nc", "é:b",
  ])
  func anythingElseIsRefused(text: String) { #expect(ErlangFunction(text) == nil) }
}
