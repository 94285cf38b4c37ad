import Planning
import Testing

@Suite struct QueueOptionSecretsTests {
  @Test(arguments: [
    ("max-length=5,ha-params=n1,n2", "max-length=5,ha-params=n1,n2"),
    ("uri=amqp://app:one,two@host,max-length=5", "uri=hidden://,max-length=5"),
    ("x-api-token=hunter2", "x-api-token=hidden://"),
    ("x-api-key=hunter2,broker=app:hunter2@host", "x-api-key=hidden://,broker=hidden://"),
    ("x-dead-letter-routing-key=late", "x-dead-letter-routing-key=late"),
    (#"{"max-length": 5}"#, #"{"max-length": 5}"#),
    (#"{"definition": {"uri": ["amqp://a:b@c"]}}"#, #"{"definition":{"uri":"hidden://"}}"#),
  ])
  func aStoredCommandHasNoSecret(given: String, stored: String) {
    let words = QueueOptionSecrets.hidden(in: ["--policy", given, "--queue-arg=" + given, "-q"])
    #expect(words == ["--policy", stored, "--queue-arg=" + stored, "-q"])
  }
}
