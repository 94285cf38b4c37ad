import DiskControl
import Glibc
import Hosts
import TestNeeds
import TestSupport
import Testing

@Suite(.needs(.processes, .fuse)) struct DiskFaultTests {
  @Test(arguments: [
    DiskCommand.freeze, .powerLoss(tearSeed: nil), .powerLoss(tearSeed: .max), .full,
    .slow(sync: .milliseconds(1500), write: .zero), .error(.writes), .error(.reads), .clear(nil),
    .clear(.slow), .sync, .status, .shutdown,
  ])
  func aCommandSurvivesItsLine(command: DiskCommand) {
    #expect(DiskCommand(line: command.line) == command)
  }

  @Test(arguments: ["", "slow 1", "slow -1 0", "error", "error reads x", "power-loss x", "clear x"])
  func anInvalidLineIsNoCommand(line: String) {
    #expect(DiskCommand(line: line) == nil)
  }

  @Test func aPowerLossReportsWhatItDroppedAndUnmountingKeepsTheRest() async throws {
    try await MountedDisk.with { disk in
      #expect(try await disk.answer(to: "explode").hasPrefix("error "))
      disk.append("synced", to: "a", syncing: true)
      disk.append(" lost", to: "a")
      disk.append(" lost too", to: "old")
      let status = try await disk.send(.powerLoss(tearSeed: nil))
      #expect([status.droppedFiles, status.droppedBytes, status.syncs] == [2, 14, 1])
      disk.append("unsynced", to: "b")
      await disk.stop()
      #expect(
        ["a", "b", "old"].map(disk.text) == ["synced", "unsynced", "from before the mount"])
    }
  }

  @Test func aSyncThatArrivesAfterTheFreezeFails() async throws {
    try await MountedDisk.with { disk in
      disk.append("lost", to: "a")
      try await disk.send(.freeze)
      async let result = onOwnThread { disk.append("", to: "a", syncing: true) }
      #expect(try await eventually { try await disk.send(.status).waiting == 1 })
      try await disk.send(.powerLoss(tearSeed: nil))
      #expect(await result == EIO)
      #expect(disk.text("a") == "")
    }
  }

  @Test func aKilledProcessExitsDuringAFreeze() async throws {
    try await MountedDisk.with { disk in
      try await disk.send(.freeze)
      let writer = try LocalHost().spawn(
        Daemon(
          "/bin/sync", [disk.path("old")], environment: [:], workingDirectory: "/",
          output: "/dev/null"))
      #expect(try await eventually { try await disk.send(.status).waiting == 1 })
      #expect(LocalHost().signal(writer, SIGKILL))
      #expect(await eventually { !LocalHost().isAlive(writer) })
    }
  }

  @Test func aSlowSyncDelaysNoOtherRequest() async throws {
    try await MountedDisk.with { disk in
      try await disk.send(.slow(sync: .seconds(3600), write: .zero))
      async let result = onOwnThread { disk.append("slow", to: "a", syncing: true) }
      #expect(try await eventually { try await disk.send(.status).delayed == 1 })
      #expect(disk.append("fast", to: "b") == 0)
      #expect(try await disk.send(.clear(.slow)).syncs == 0)
      #expect(await result == 0)
      try await disk.send(.slow(sync: .zero, write: .milliseconds(1)))
      #expect(disk.append("slow", to: "b") == 0)
      #expect(try await disk.send(.status).delayed == 2)
    }
  }

  @Test func aFullDiskRefusesOnlyWhatNeedsSpace() async throws {
    try await MountedDisk.with { disk in
      try await disk.send(.full)
      var space = statvfs()
      #expect(statvfs(disk.directory, &space) == 0)
      #expect(space.f_bavail == 0)
      #expect([disk.append("x", to: "old"), disk.append("x", to: "new")] == [ENOSPC, ENOSPC])
      #expect(unlink(disk.path("old")) == 0)
      #expect(try await disk.send(.clear(nil)).noSpaceErrors == 2)
      #expect(disk.append("x", to: "new") == 0)
    }
  }

  @Test(arguments: [DiskCommand.ErrorScope.reads, .changes, .syncs])
  func anErrorFailsOnlyItsScope(scope: DiskCommand.ErrorScope) async throws {
    try await MountedDisk.with { disk in
      try await disk.send(.error(scope))
      #expect(disk.append("x", to: "old") == (scope == .changes ? EIO : 0))
      #expect(disk.append("", to: "old", syncing: true) == (scope == .syncs ? EIO : 0))
      #expect((disk.text("old") ?? "").isEmpty == (scope == .reads))
      #expect(try await disk.send(.status).ioErrors == 1)
    }
  }

  @Test func aChangeTooLargeToUndoIsWrittenBack() async throws {
    try await MountedDisk.with { disk in
      #expect(truncate(disk.path("old"), 1 << 30) == 0)
      try await disk.send(.sync)
      #expect(truncate(disk.path("old"), 4) == 0)
      #expect(try await disk.send(.powerLoss(tearSeed: nil)).writebacks == 1)
      #expect(disk.text("old") == "from")
    }
  }
}
