extension RandomAccessCollection where Index == Int {
  /// The place of the first element that is not before something, in a collection that is ordered.
  @inline(__always)
  func firstPlace(notBefore isBefore: (Element) -> Bool) -> Int {
    var (low, high) = (startIndex, endIndex)
    while low < high {
      let middle = (low + high) / 2
      if isBefore(self[middle]) { low = middle + 1 } else { high = middle }
    }
    return low
  }
}
