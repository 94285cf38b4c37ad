import CanonicalJSON
import Environment
import Foundation
import Harness
import HistoryFormats
import Hosts
import Operations
import Store
import TestSupport
import Testing

@testable import Campaign
@testable import Judging

/// A run whose files were changed is found out, whatever was changed, and the file is named.
struct RunVerificationTests {
  private let scratch: ScratchDirectory
  private let directory: RunDirectory

  init() throws {
    scratch = try ScratchDirectory()
    directory = RunDirectory(existing: scratch.file("run"))
    let run = RandomRun(seed: 1)
    try FileManager.default.createDirectory(
      atPath: directory.path + "/nodes/n1", withIntermediateDirectories: true)
    try SmallFile.replace(directory.plan, with: Array(run.plan.canonicalText.utf8))
    try SmallFile.replace(directory.history, with: run.history.encoded())
    try SmallFile.replace(directory.path + "/nodes/n1/broker.log", with: Array("started\n".utf8))
    let (_, trouble) = ResultFiles(try RunCheck.ofDirectory(directory.path)).write()
    #expect(trouble == nil)
  }

  private func complaints() throws -> [String] {
    try RunVerification(of: directory.path).points.filter { $0.isGood == false }.map(\.text)
  }

  @Test func whatNobodyTouchedIsVerified() throws {
    let verification = try RunVerification(of: directory.path)
    #expect(verification.isGood == true, "\(verification.points)")
    #expect(verification.points.count == 6)
  }

  @Test func aMovedRunIsVerified() throws {
    let other = scratch.file("moved")
    try FileManager.default.moveItem(atPath: directory.path, toPath: other)
    let verification = try RunVerification(of: other)
    #expect(verification.isGood == true, "\(verification.points)")
  }

  /// One changed byte anywhere.
  @Test func everyChangedByteIsFound() throws {
    var draws = SeededGenerator(seed: 7, stream: 7)
    let files = RunManifest.files(in: directory)
    #expect(files.count == 7)
    for round in 0..<50 {
      let name = files[round % files.count]
      let path = "\(directory.path)/\(name)"
      let good = try SmallFile.read(path)
      var bad = good
      let place = Int(draws.draw(below: UInt64(bad.count)))
      bad[place] ^= 1 << UInt8(draws.draw(below: 8))
      try SmallFile.replace(path, with: bad)
      let complaints = try complaints()
      #expect(complaints.contains { $0.hasPrefix(name) }, "\(name) at \(place): \(complaints)")
      try SmallFile.replace(path, with: good)
    }
    #expect(try RunVerification(of: directory.path).isGood == true)
  }

  /// Whoever changes the manifest, too, is found out by the history.
  @Test func forgedResultsAreFoundWithoutTheManifest() throws {
    let text = String(decoding: try SmallFile.read(directory.results), as: UTF8.self)
    let result = try ResultsFile.read(text)
    let confirmed = try #require(result.run.queues.first?.count(.confirmed))
    let field = try #require(text.range(of: "\"count\": \(confirmed)"))
    let changed = text.replacingCharacters(in: field, with: "\"count\": \(confirmed + 1)")
    try SmallFile.replace(directory.results, with: Array(changed.utf8))
    try RunManifest(of: directory).write(to: directory)
    let complaints = try complaints()
    #expect(
      complaints.contains { $0.hasPrefix("results.json: run.queues[") && $0.contains("history") },
      "\(complaints)")
  }

  @Test func whatIsMissingOrNewIsNamed() throws {
    try FileManager.default.removeItem(atPath: directory.path + "/nodes/n1/broker.log")
    try SmallFile.replace(directory.path + "/nodes/n1/other.log", with: [1])
    #expect(
      try complaints() == [
        "nodes/n1/broker.log: the manifest has it, and it is not there",
        "nodes/n1/other.log: not in the manifest: it came later",
      ])
  }

  @Test func withoutAManifestNothingIsKnownOfChanges() throws {
    try FileManager.default.removeItem(atPath: "\(directory.path)/\(RunManifest.name)")
    #expect(try RunVerification(of: directory.path).isGood == nil)
  }

  @Test func differencesAreNamedByTheirPlace() throws {
    let first = try JSONValue(parsing: #"{"a":[{"name":"x","n":1},{"name":"y"}],"b":2}"#)
    let second = try JSONValue(parsing: #"{"a":[{"name":"x","n":3}],"c":2}"#)
    #expect(
      JSONDifference.all(first, second).map(\.place) == ["a[x].n", "a[y]", "b", "c"])
    #expect(JSONDifference.all(first, first).isEmpty)
  }

  /// A history without its end is readable, and is not called whole.
  @Test func aHistoryWithoutItsEndIsFound() throws {
    let bytes = try SmallFile.read(directory.history)
    try SmallFile.replace(directory.history, with: Array(bytes.dropLast(20)))
    try RunManifest(of: directory).write(to: directory)
    let complaints = try complaints()
    #expect(complaints.contains("history.stoat: its end is missing, and was there"))
  }

  /// Makes a pair of keys; returns the public one.
  private func makeKey(_ name: String) async throws -> String {
    let key = scratch.file(name)
    let made = try await LocalHost().run(
      Command("/usr/bin/ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", key]),
      timeout: .seconds(20))
    #expect(made.succeeded, "\(made.errors)")
    return String(decoding: try SmallFile.read(key + ".pub"), as: UTF8.self)
  }

  /// A bundle is what the run was, and a signature says who answers for it.
  @Test func aBundleIsVerifiedElsewhere() async throws {
    let (key, bundle) = (scratch.file("key"), scratch.file("run.tar.gz"))
    let publicKey = try await makeKey("key")
    let signers = scratch.file("signers")
    try SmallFile.replace(signers, with: Array("somebody \(publicKey)".utf8))
    #expect(await ManifestSignature.check(directory, signers: nil) == nil)
    #expect(await ManifestSignature.check(directory, signers: signers)?.isGood == false)

    try await ManifestSignature.sign(directory, with: key)
    try await RunBundle.pack(directory, to: bundle)
    try await RunBundle.withContent(of: bundle) { unpacked in
      #expect(unpacked.path != directory.path)
      let verification = try RunVerification(of: unpacked.path)
      #expect(verification.isGood == true, "\(verification.points)")
      let known = try #require(await ManifestSignature.check(unpacked, signers: signers))
      #expect(known.isGood == true && known.text.contains("for somebody with ED25519 key"))
      // Whoever makes a new manifest cannot sign it.
      try SmallFile.replace(unpacked.path + "/nodes/n1/broker.log", with: Array("calm\n".utf8))
      try RunManifest(of: unpacked).write(to: unpacked)
      #expect(await ManifestSignature.check(unpacked, signers: nil)?.isGood == false)
    }
    let stranger = scratch.file("strangers")
    let other = try await makeKey("other")
    try SmallFile.replace(stranger, with: Array("somebody \(other)".utf8))
    #expect(await ManifestSignature.check(directory, signers: stranger)?.isGood == false)
    // A file of keys alone names nobody, which is no reason to suspect who signed.
    try SmallFile.replace(stranger, with: Array(publicKey.utf8))
    #expect(await ManifestSignature.check(directory, signers: stranger)?.isGood == nil)
    #expect(throws: SystemFailure.self) { try ManifestSignature.requireSigners(stranger) }
    await #expect(throws: StoreError.self) { try await RunBundle.pack(directory, to: bundle) }
  }
}
