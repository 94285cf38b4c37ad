import TestNeeds
import Testing

/// Histories that were written by hand, and what the program as a whole has to say of them.
@Suite(.needs(.processes)) struct VerdictTests {
  @Test func allHistoriesAreJudged() throws { try WrittenCase.expectWhole("Verdicts") }

  @Test(arguments: WrittenCase.all(in: "Verdicts"))
  func theVerdictIsTheRightOne(_ known: WrittenCase) async throws { try await known.expectAnswer() }
}
