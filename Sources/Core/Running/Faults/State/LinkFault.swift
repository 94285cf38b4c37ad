import Harness
import SystemControl

/// What a link fault does to its directed links.
enum LinkFault: Hashable {
  /// A cut of packets, which stalls the reverse direction too, or of one stream only.
  case cut(onlyStream: Bool)
  case shape(LinkConditions)

  var isCut: Bool {
    if case .cut = self { true } else { false }
  }

  /// Whether both can be in force on a way, or on one and the way back: a cut of packets would end
  /// what a cut of the stream leaves alone, before that fault is over.
  func agrees(with other: LinkFault) -> Bool { !isCut || !other.isCut || self == other }
}

/// A way and the conditions that it gets.
struct ShapedWay: Hashable {
  var way: LinkWay
  var conditions: LinkConditions
}

/// What has to be done to the network when link faults end.
struct LinkRelease: Hashable {
  /// Ways that are to carry bytes again.
  var open: [LinkWay] = []
  /// Ways whose conditions are to end.
  var smooth: [LinkWay] = []
  /// Ways that get back the conditions of an earlier fault that goes on.
  var shape: [ShapedWay] = []

  /// Whether there is nothing to do.
  var isEmpty: Bool { open.isEmpty && smooth.isEmpty && shape.isEmpty }

  /// Adds a link on which `ended` is over, and on which another fault of its sort may go on.
  mutating func add(_ way: LinkWay, after ended: LinkFault, keeping kept: LinkFault?) {
    switch (ended, kept) {
    case (.cut, nil): if !open.contains(way) { open.append(way) }
    case (.shape, nil): if !smooth.contains(way) { smooth.append(way) }
    case (.shape, .shape(let conditions)?):
      shape.removeAll { $0.way == way }
      shape.append(ShapedWay(way: way, conditions: conditions))
    case (_, .some): break
    }
  }
}

extension LinkWay {
  /// The way, for people.
  var words: String { "\(from.words) → \(to.words)" }
}

extension LinkEnd {
  fileprivate var words: String {
    switch self {
    case .node(let node): "\(node)"
    case .clients(let node): "clients of \(node)"
    }
  }
}
