import Environment
import Testing

@Suite struct BoxedTests {
  private struct Record: Hashable {
    @Boxed var numbers: [Int]
    @Boxed var name: String?
  }

  @Test func aCopyIsIndependent() {
    let original = Record(numbers: [1], name: "a")
    var copy = original
    copy.numbers.append(2)
    copy.name = nil
    #expect(original.numbers == [1] && original.name == "a")
    #expect(copy.numbers == [1, 2] && copy.name == nil)
  }

  @Test func equalityFollowsTheValue() {
    let records = [Record(numbers: [1]), Record(numbers: [1]), Record(numbers: [2])]
    #expect(Set(records) == [Record(numbers: [1]), Record(numbers: [2])])
  }
}
