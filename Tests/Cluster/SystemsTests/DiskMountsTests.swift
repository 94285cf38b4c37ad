import TestNeeds
import Testing

@testable import Systems

@Suite(.needs(.processes)) struct DiskMountsTests {
  @Test func onlyOwnMountsAreListedAndTheirPathsUnescaped() {
    let table = #"""
      /dev/sda1 / ext4 rw 0 0
      stoat /runs/a/nodes/n1/data fuse.stoat rw,nosuid 0 0
      other /runs/a/nodes/n2/data fuse.sshfs rw 0 0
      stoat /my\040runs\134é/data fuse.stoat rw 0 0
      """#
    #expect(DiskMounts.mountPoints(in: table) == ["/runs/a/nodes/n1/data", #"/my runs\é/data"#])
  }
}
