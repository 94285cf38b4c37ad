import Harness
import Testing

@Suite struct GuaranteeIdentityTests {
  private func added(_ name: String, promise: String = "it holds") -> Guarantee {
    Guarantee(name, promise: promise, violation: "# case.", violations: "# cases.")
  }

  @Test func builtInGuaranteesAreFoundByTheirDistinctNames() {
    #expect(Guarantee.allCases == Guarantee.builtIn)
    #expect(Set(Guarantee.builtIn).count == Guarantee.builtIn.count)
    for guarantee in Guarantee.builtIn {
      #expect(Guarantee(rawValue: guarantee.rawValue) == guarantee)
      #expect(guarantee.added == nil && !guarantee.isForeign)
    }
  }

  @Test(arguments: [
    (Guarantee.atLeastOnce, "at-least-once", "atLeastOnce"),
    (Guarantee.integrity, "integrity", "integrity"),
    (Guarantee.linearizableFIFO, "linearizable-fifo", "linearizableFIFO"),
  ])
  func generatedMembersKeepTheirNames(guarantee: Guarantee, name: String, member: String) {
    #expect(guarantee.rawValue == name && guarantee.description == member)
  }

  @Test(arguments: [("mine", "mine", true), ("mine", "yours", false), ("a-b", "ab", false)])
  func theNameAloneDecidesEquality(first: String, second: String, isEqual: Bool) {
    let (one, other) = (added(first), added(second, promise: "something else"))
    #expect((one == other) == isEqual)
    #expect(Set([one, other]).count == (isEqual ? 1 : 2))
  }

  @Test func anAddedGuaranteeIsComparedWithBuiltInOnesByName() {
    #expect(added("integrity") == Guarantee.integrity && added("mine") != Guarantee.integrity)
    #expect(Set([added("integrity"), Guarantee.integrity]).count == 1)
  }

  @Test func aGuaranteeWithoutACheckerIsForeign() {
    let mine = added("mine")
    #expect(mine.isForeign && mine.added?.promise == "it holds" && mine.description == "mine")
    #expect(Guarantee(rawValue: "mine") == nil)
  }

  @Test func foreignGuaranteesAreListedLastOnceAndByName() {
    let others: [Guarantee] = [added("b"), .integrity, added("a"), added("b")]
    #expect(Guarantee.all(including: others) == Guarantee.builtIn + [added("a"), added("b")])
  }

  @Test(arguments: [
    ("a", true), ("p99-below-3s", true), ("", false), ("9a", false), ("-a", false), ("aB", false),
    ("a b", false), ("a_b", false), ("a/b", false), ("a:b", false), ("é", false),
  ])
  func names(name: String, isValid: Bool) {
    #expect(AddedGuarantee.isValidName(name) == isValid)
  }

  @Test(arguments: [64, 65])
  func aNameHasAtMost64Characters(length: Int) {
    #expect(AddedGuarantee.isValidName(String(repeating: "a", count: length)) == (length == 64))
  }
}
