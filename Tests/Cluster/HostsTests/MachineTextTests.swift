import TestNeeds
import Testing

@testable import Hosts

@Suite(.needs(.processes)) struct MachineTextTests {
  @Test func release() {
    let text = "NAME=\"Debian\"\nPRETTY_NAME=\"Debian GNU/Linux 12 (bookworm)\"\nID=debian\n"
    #expect(MachineText.release(text) == "Debian GNU/Linux 12 (bookworm)")
    #expect(MachineText.release("PRETTY_NAME=Void\n") == "Void")
    #expect(MachineText.release("NAME=Void\nPRETTY_NAME=\n") == nil)
  }

  @Test func processorAndMemory() {
    let text = "processor\t: 0\nmodel name\t: Some CPU @ 2.00GHz \nmodel name\t: Other\n"
    #expect(MachineText.processorModel(text) == "Some CPU @ 2.00GHz")
    #expect(MachineText.processorModel("processor\t: 0\nBogoMIPS\t: 50\n") == nil)
    #expect(MachineText.memoryBytes("MemTotal:  8000 kB\nMemFree: 1 kB\n") == 8_192_000)
    #expect(MachineText.memoryBytes("MemTotal: 8000\n") == nil)
  }

  @Test(arguments: [
    ("/data/me/runs", "ext4"), ("/tmp/runs", "tmpfs"), ("/tmpfile", "overlay"), ("/", "overlay"),
    ("/mnt/my disk/runs", "xfs"), ("/twice", "btrfs"),
  ])
  func fileSystem(path: String, type: String) {
    let mounts = """
      overlay / overlay rw 0 0
      tmpfs /tmp tmpfs rw 0 0
      /dev/vda /data ext4 rw 0 0
      /dev/vdb /mnt/my\\040disk xfs rw 0 0
      a /twice ext2 rw 0 0
      b /twice btrfs rw 0 0
      """
    #expect(MachineText.fileSystem(of: path, mounts) == type)
  }

  @Test func thisMachine() throws {
    let host = LocalHost()
    let facts = try host.facts()
    #expect(facts.memoryBytes ?? 0 > 1 << 24)
    #expect(host.fileSystem(of: "/proc") == "proc")
    #expect(host.fileSystem(of: "/no/such/place") == nil)
  }
}
