import LogScans
import Operations
import TestNeeds
import Testing

@testable import Systems

@Suite(.needs(.processes)) struct RabbitMQCrashReportTests {
  /// The fourth line ends the report, or belongs to another process.
  @Test(arguments: ["<0.1.0>     ancestors: [a]", "<0.2.0>     other"])
  func aCrashReportKeepsItsProcessAndReason(fourth: String) {
    let lines = [
      "<0.1.0>   crasher:", "<0.1.0>     initial call: a:b/1", "<0.1.0>     exception exit: boom",
      fourth, "<0.1.0>     links: []",
    ]
    var search = LogSearch(LogPattern.rabbitMQ, limit: 5, characters: 600)
    search.take(Array(lines.joined(separator: "\n").utf8), time: { _ in nil })
    search.finish(time: { _ in nil })
    let expected = "<0.1.0>   crasher: initial call: a:b/1 exception exit: boom"
    #expect(search.found.map(\.line) == [expected])
  }

  @Test(
    arguments: [
      (["{process_name,{gm,{resource,<<\"/\">>,queue,<<\"q.1\">>}}},"], "<0.1.0>", true),
      (
        ["{process_name,", "{gm,", "{resource,<<\"/\">>,queue,", "<<\"q.1\">>}}},"], "<0.1.0>", true
      ),
      (["{process_name,{gm,{resource,<<\"/\">>,queue,<<\"q.1\">>}}},"], "<0.2.0>", false),
      (
        ["{process_name,{rabbit_channel,{<<\"c\">>,1}}},", "{x,queue,<<\"q.1\">>}"], "<0.1.0>",
        false
      ),
      (["messages: [{resource,<<\"/\">>,queue,<<\"q.1\">>}]"], "<0.1.0>", false),
    ] as [([String], String, Bool)])
  func aCrashReportEndsWithTheQueueOfItsProcess(rest: [String], writer: String, isNamed: Bool) {
    let lines =
      ["crasher:", "exception exit: boom", "ancestors: []"].map { "<0.1.0> " + $0 }
      + rest.map { writer + "     " + $0 }
    var search = LogSearch(LogPattern.rabbitMQ, limit: 5, characters: 600)
    search.take(Array(lines.joined(separator: "\n").utf8), time: { _ in nil })
    search.finish(time: { _ in nil })
    let ending = isNamed ? " … of queue q.1" : ""
    #expect(search.found.map(\.line) == ["<0.1.0> crasher: exception exit: boom" + ending])
  }

  @Test func theInnermostBrokerFrameIsKeptBehindALibraryFunction() {
    let lines = [
      "crasher:", "exception error: " + String(repeating: "x", count: 200),
      "in function  maps:get/2", "in call from lists:foldl/3", "in call from rabbit_fifo:apply/3",
      "in call from ra_server:apply_with/2",
    ]
    var search = LogSearch(LogPattern.rabbitMQ, limit: 5, characters: 100)
    search.take(Array(lines.map { "<0.1.0> \($0)\n" }.joined().utf8), time: { _ in nil })
    #expect(
      search.found.first?.line.hasSuffix("maps:get/2 … in call from rabbit_fifo:apply/3") == true)
  }

  @Test func theInnermostBrokerFrameIsKeptBehindALongArgument() {
    let lines = [
      "crasher:", "exception exit: {{badkey,346},", "[{erlang,map_get,",
      "[346," + String(repeating: "x", count: 200) + "]},",
      "{rabbit_variable_queue,lookup_pending_ack,2,", "{rabbit_variable_queue,ackfold,4,",
      "in function  gen_server2:terminate/3", "ancestors: []",
    ]
    var search = LogSearch(LogPattern.rabbitMQ, limit: 5, characters: 100)
    search.take(Array(lines.map { "<0.1.0> \($0)\n" }.joined().utf8), time: { _ in nil })
    search.finish(time: { _ in nil })
    let line = search.found.first?.line ?? ""
    #expect(line.contains("lookup_pending_ack") && !line.contains("ackfold"))
  }

  @Test(
    arguments: [
      [
        "** Reason for termination ==", "** {{badmatch,true},",
        "    [{gm,flush,1,[{file,\"gm.erl\"}]}]}",
      ],
      [
        "** Reason for termination = error:{badmatch,true}", "** Callback modules = [a]",
        "** Stacktrace =", "**  [{gm,flush,1,[{file,\"gm.erl\"}]}]",
      ],
    ], ["<0.1.0>", "<0.11.0>"])
  func aTerminationCountsUntilItsOwnCrashReportComes(notice: [String], reporter: String) {
    let lines =
      notice.map { "<0.1.0> " + $0 } + ["crasher:", "ancestors:"].map { reporter + " " + $0 }
    var search = LogSearch(LogPattern.rabbitMQ, limit: 5, characters: 600)
    search.take(Array(lines.joined(separator: "\n").utf8), time: { _ in nil })
    search.finish(time: { _ in nil })
    let found = TerminationNotice.merged(search.found, limit: 5)
    #expect(
      found.map(\.pattern) == Array(repeating: "crash-report", count: reporter == "<0.1.0>" ? 1 : 2)
    )
    let reason = #/exception exit: \{\{badmatch,true\}, ?\[\{gm,flush,1,/#
    #expect(found[0].line.contains(reason) == (reporter != "<0.1.0>"))
  }

  @Test func repeatedCrashesDoNotCrowdOutAnother() {
    let reasons = (1...9).map { "timeout \($0)" } + ["badmatch 1", "badmatch 2"]
    var search = LogSearch(LogPattern.rabbitMQ, limit: 2, characters: 600)
    search.take(
      Array(reasons.map { "> crasher:\n> \($0)\n> ancestors:\n" }.joined().utf8), time: { _ in nil }
    )
    search.finish(time: { _ in nil })
    #expect(search.found.map { $0.line.dropFirst(11) } == ["timeout 1", "timeout 2", "badmatch 1"])
  }

  @Test func aLongReasonDoesNotHideTheFunctionThatCrashed() {
    var lines = ["<0.1.0>   crasher:", "<0.1.0>     exception error: {bad_return,"]
    lines += Array(repeating: "<0.1.0>       state,", count: 200)
    lines += ["<0.1.0>     in function  a:b/1", "<0.1.0>     in function  c:d/2"]
    var search = LogSearch(LogPattern.rabbitMQ, limit: 5, characters: 83)
    search.take(Array(lines.joined(separator: "\n").utf8), time: { _ in nil })
    search.finish(time: { _ in nil })
    let start = "<0.1.0>   crasher: exception error: {bad_return, state, state,"
    #expect(search.found.map(\.line) == [start + " … in function  a:b/1"])
  }
}
