import Harness
import Testing

@testable import Judging

struct ClientFailoverTests {
  @Test(arguments: [
    ("client choices", "automatic acks, failover to the next node", true),
    ("client choices", "automatic acks", false),
    ("queue group 0", "workload steady, failover, rate 10", true),
    ("queue group 0", "workload steady, arguments {x-note: failover}", false),
  ])
  func onlyTheOptionItselfMeansFailover(name: String, value: String, failsOver: Bool) {
    var run = SampleResult.faulted
    run.environment = [EnvironmentSetting(name, value)]
    #expect(run.failsOver(run.queues[0].description) == failsOver)
  }
}
