import Harness
import Testing

struct CountedWordsTests {
  @Test(arguments: [
    (0, "0 messages were"), (1, "1 message was"), (2, "2 messages were"),
  ])
  func wordsAgreeWithTheirNumber(count: Int, text: String) {
    #expect("\(count, "message was", "messages were")" == text)
  }

  @Test func anSIsEnoughForMostWords() {
    #expect("\(1, "time") and \(3, "time")" == "1 time and 3 times")
  }
}
