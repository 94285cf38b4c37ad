import Testing

@Suite("Files that exist twice")
struct CopyTests {
  @Test("The reports have the run.sh that bug-report writes")
  func runScript() throws {
    let source = try #require(Checkout.text("Sources/App/BugReports/Assets/run.sh"))
    #expect(Checkout.text("docs/reports/standalone/run.sh") == source)
  }

  @Test("The reports have the failpoint module that bug-report writes")
  func failpointModule() throws {
    let source = try #require(
      Checkout.text("Sources/Cluster/Systems/RabbitMQ/Assets/stoat_failpoint.erl"))
    #expect(Checkout.text("docs/reports/standalone/stoat_failpoint.erl") == source)
  }
}
