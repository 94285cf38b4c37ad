import CanonicalJSON

/// The fields of one evidence type, in the order in which both formats write them.
///
/// Both readers skip unknown fields. In binary, the last of repeated scalar fields wins.
///
/// Evidence is rare in a history, so this code and that of `EvidenceField` is compiled once instead
/// of being specialised for each of the tables.
struct FieldTable<Root: Sendable>: Sendable {
  /// The value that reading starts from.
  let blank: Root
  /// What the binary reader reports as missing when a required field is absent. If nil, it keeps
  /// the field's blank value instead.
  var missing: String? = nil
  let fields: [EvidenceField<Root>]

  @_semantics("optimize.sil.specialize.generic.never")
  func encode(_ root: Root) -> FieldList {
    var list = FieldList()
    for field in fields { field.encode(root, &list) }
    return list
  }

  @_semantics("optimize.sil.specialize.generic.never")
  func decode(_ input: inout PayloadInput) throws(MalformedPayload) -> Root {
    let start = input.offset
    var root = blank
    var absent: [UInt64] = []
    for field in fields where field.isRequired { absent.append(field.key) }
    try input.fields { (input, key) throws(MalformedPayload) in
      guard let field = self.fields.first(where: { $0.key == key }) else { return false }
      try field.decode(&root, &input)
      absent.removeAll(where: { $0 == key })
      return true
    }
    if let missing, !absent.isEmpty { throw MalformedPayload.missing(missing, at: start) }
    return root
  }

  @_semantics("optimize.sil.specialize.generic.never")
  func members(_ root: Root) -> [JSONMember] {
    fields.compactMap { field in field.json(root) }
  }

  func json(_ root: Root) -> JSONValue {
    JSONValue.object(members(root))
  }

  /// Lists of records are parsed last, so an error in the object itself is reported first.
  @_semantics("optimize.sil.specialize.generic.never")
  func parse(_ object: JSONReader) throws(JSONError) -> Root {
    var root = blank
    for field in fields where !field.holdsRecords { try field.parse(&root, object) }
    for field in fields where field.holdsRecords { try field.parse(&root, object) }
    return root
  }

  /// The table as the codec of a field of another table.
  @_semantics("optimize.sil.specialize.generic.never")
  var codec: ValueCodec<Root> {
    ValueCodec<Root>(
      isRecord: true,
      encode: { list, key, root in list.list(key, self.encode(root)) },
      decode: { (input) throws(MalformedPayload) in try self.decode(&input) },
      json: { root in self.json(root) },
      parse: { (reader) throws(JSONError) in try self.parse(reader) })
  }
}

extension MalformedPayload {
  static func missing(_ what: String, at offset: Int) -> MalformedPayload {
    MalformedPayload(offset: offset, problem: "a \(what) is missing")
  }
}

extension PayloadInput {
  /// Throws if a list that already has `count` items has no room for the one just read.
  func checkRoom(after count: Int, atMost limit: Int) throws(MalformedPayload) {
    guard count < limit else {
      throw MalformedPayload(offset: offset, problem: "a list of more than \(limit)")
    }
  }
}
