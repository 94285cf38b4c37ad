import Installation
import Testing

@Suite struct ReplayTargetTests {
  @Test(
    arguments: [
      ("4.0.5-6", "4.0.5", "4.0.5-6"), ("4.2.5", nil, "4.2.5"), ("4.2", "4.2.4", "4.2.4"),
      ("4.2", nil, "4.2"), ("/opt/4.2.5", "4.2.5", "4.2.5"), ("/opt/4.2.5", nil, nil),
      (nil, "3.10.8", "3.10.8"), (nil, "../3.10.8", nil), (nil, nil, nil),
    ] as [(String?, String?, String?)])
  func anExactVersionTakesPrecedence(requested: String?, recorded: String?, target: String?) {
    #expect(RabbitMQRelease.replayTarget(requested: requested, recorded: recorded) == target)
  }
}
