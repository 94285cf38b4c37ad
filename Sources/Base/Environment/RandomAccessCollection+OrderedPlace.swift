extension RandomAccessCollection where Index == Int {
  /// The place of the first element that is not before something, in a collection that is ordered.
  @inlinable @inline(__always)
  package func firstPlace(
    in range: Range<Int>? = nil, notBefore isBefore: (Element) -> Bool
  ) -> Int {
    var (low, high) = (range?.lowerBound ?? startIndex, range?.upperBound ?? endIndex)
    while low < high {
      let middle = (low + high) / 2
      if isBefore(self[middle]) { low = middle + 1 } else { high = middle }
    }
    return low
  }
}
