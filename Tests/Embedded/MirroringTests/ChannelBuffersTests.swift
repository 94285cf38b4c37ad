import Testing

@testable import Mirroring

@Suite struct ChannelBuffersTests {
  @Test func `a copy that arrives after its channel was closed is not buffered`() {
    var buffers = ChannelBuffers()
    var actions: [MirrorAction] = []
    let id = PublishID(channel: 7, node: 1, number: 1)
    let message = MirroredMessage(number: 1, expiry: 0, isPersistent: true, payload: [1])
    buffers.match(id, message, into: &actions)
    buffers.close(7, on: 1)
    let isHandled = buffers.answer(id, into: &actions)
    #expect(isHandled)
    #expect(actions == [.confirm(id, isPersistent: true)])
  }

  @Test func `a closed channel without outstanding copies is forgotten`() {
    var buffers = ChannelBuffers(handled: [PublishID(channel: 7, node: 1, number: 1)])
    buffers.close(7, on: 1)
    #expect(buffers.handled == [])
  }
}
