/// Old files are emptied: what is still needed of the oldest one is written again at the end.
extension Journal {
  /// How much of all files may be no longer needed: as much as is needed, and this many segments.
  private static let spareSegments = 2

  /// Asks for the next part of the oldest file, if it is to be emptied: one part a batch, so that
  /// others get their turn.
  mutating func readNext(into actions: inout [JournalAction]) {
    guard !isReading, !isDeleting, let oldest = ledger.files.first, ledger.files.count > 1 else {
      return
    }
    if partsToCopy.isEmpty, isWorthCopying(oldest) {
      partsToCopy = ledger.neededParts(ofFile: oldest.number).reversed()
    }
    guard let part = partsToCopy.popLast() else { return }
    isReading = true
    let place = FilePlace(file: oldest.number, offset: part.lowerBound)
    actions.append(.read(place, count: part.count))
  }

  private func isWorthCopying(_ oldest: JournalLedger.File) -> Bool {
    guard oldest.live > 0 else { return false }
    let (size, live) = usage
    return oldest.live <= oldest.size / 4
      || size > 2 * live + Self.spareSegments * segmentSize
  }

  /// Writes those records of a part again that are still needed there.
  mutating func copyRecords(
    from place: FilePlace, _ bytes: [UInt8], into actions: inout [JournalAction]
  ) {
    guard isReading else { return }
    let badOffset = bytes.withUnsafeBytes { bytes in
      var offset = 0
      while offset < bytes.count, let frame = JournalFrame(in: bytes, at: offset) {
        copy(frame, in: bytes, from: FilePlace(file: place.file, offset: place.offset + offset))
        offset = frame.payload.upperBound
      }
      return offset < bytes.count || bytes.isEmpty ? offset : nil
    }
    if let badOffset {
      // Nothing is read any more, so the file stays, and the next start finds the same.
      let place = FilePlace(file: place.file, offset: place.offset + badOffset)
      let damage = JournalDamage(place: place, reason: "a synced record is corrupt")
      return actions.append(.stop(damage))
    }
    isReading = false
    write(into: &actions)
    // Nothing of it was needed any more, and so no sync will go on from here.
    if current == nil { readNext(into: &actions) }
  }

  private mutating func copy(
    _ frame: JournalFrame, in bytes: UnsafeRawBufferPointer, from place: FilePlace
  ) {
    let size = JournalFrame.headSize + frame.payload.count
    let old = RecordPlace(offset: place.offset, file: place.file, size: UInt32(size))
    guard var kind = JournalRecord.Kind(frame.head),
      ledger.needs(kind, of: frame.head.group, at: old)
    else { return }
    // Those that came after an entry stay.
    if case .entry(let index) = kind { kind = .message(number: index) }
    let head = kind.head(group: frame.head.group, tag: frame.head.tag)
    append(kind, head, payload: UnsafeRawBufferPointer(rebasing: bytes[frame.payload]))
  }
}
