import CanonicalJSON
import Operations

typealias FieldPath<Root, Value> = any WritableKeyPath<Root, Value> & Sendable

/// How a list appears in JSONL. In binary, a list is always its key repeated once per item.
enum JSONListStyle: Sendable {
  /// Left out if empty.
  case omittedIfEmpty
  /// Written even if empty, but optional on reading.
  case alwaysWritten
  /// Written even if empty, and required on reading.
  case mandatory
}

/// One row of a `FieldTable`, built from a binary key, a JSON name, a property and a value codec.
struct EvidenceField<Root>: Sendable {
  let key: UInt64
  var isRequired = false
  var holdsRecords = false
  let encode: @Sendable (Root, inout FieldList) -> Void
  /// Reads one occurrence of the field, after its key.
  let decode: @Sendable (inout Root, inout PayloadInput) throws(MalformedPayload) -> Void
  let json: @Sendable (Root) -> JSONMember?
  /// Reads the field from the enclosing object.
  let parse: @Sendable (inout Root, JSONReader) throws(JSONError) -> Void
}

extension EvidenceField {
  @_semantics("optimize.sil.specialize.generic.never")
  static func required<Value>(
    _ key: UInt64, _ name: String, _ path: FieldPath<Root, Value>, _ codec: ValueCodec<Value>
  ) -> EvidenceField<Root> {
    EvidenceField<Root>(
      key: key, isRequired: true,
      encode: { root, list in codec.encode(&list, key, root[keyPath: path]) },
      decode: { (root, input) throws(MalformedPayload) in
        root[keyPath: path] = try codec.decode(&input)
      },
      json: { root in JSONMember(name, codec.json(root[keyPath: path])) },
      parse: { (root, object) throws(JSONError) in
        root[keyPath: path] = try codec.parse(try object.member(name))
      })
  }

  /// A field that is left out if nil. JSON `null` counts as absent.
  @_semantics("optimize.sil.specialize.generic.never")
  static func optional<Value>(
    _ key: UInt64, _ name: String, _ path: FieldPath<Root, Value?>, _ codec: ValueCodec<Value>
  ) -> EvidenceField<Root> {
    EvidenceField<Root>(
      key: key,
      encode: { root, list in
        guard let value = root[keyPath: path] else { return }
        codec.encode(&list, key, value)
      },
      decode: { (root, input) throws(MalformedPayload) in
        root[keyPath: path] = try codec.decode(&input)
      },
      json: { root in
        guard let value = root[keyPath: path] else { return nil }
        return JSONMember(name, codec.json(value))
      },
      parse: { (root, object) throws(JSONError) in
        guard let member = try object.optional(name) else { return }
        root[keyPath: path] = try codec.parse(member)
      })
  }

  /// A list, truncated to `limit` items on writing. Both readers reject a longer one.
  static func list<Item>(
    _ key: UInt64, _ name: String, _ path: FieldPath<Root, [Item]>, _ codec: ValueCodec<Item>,
    atMost limit: Int = HistoryFormat.maximumEvidenceNodes, style: JSONListStyle = .omittedIfEmpty
  ) -> EvidenceField<Root> {
    mappedList(
      key, name, path, codec, atMost: limit, style: style, toRow: { (item: Item) -> Item in item },
      toItem: { (row: Item) -> Item? in row })
  }

  /// A list whose items are stored as another type. A row for which `toItem` is nil is skipped.
  @_semantics("optimize.sil.specialize.generic.never")
  static func mappedList<Item, Row>(
    _ key: UInt64, _ name: String, _ path: FieldPath<Root, [Item]>, _ codec: ValueCodec<Row>,
    atMost limit: Int, style: JSONListStyle = .omittedIfEmpty,
    toRow: @escaping @Sendable (Item) -> Row, toItem: @escaping @Sendable (Row) -> Item?
  ) -> EvidenceField<Root> {
    EvidenceField<Root>(
      key: key, holdsRecords: codec.isRecord,
      encode: { root, list in
        let items: [Item] = root[keyPath: path]
        for item in items.prefix(limit) { codec.encode(&list, key, toRow(item)) }
      },
      decode: { (root, input) throws(MalformedPayload) in
        guard let item = toItem(try codec.decode(&input)) else { return }
        try input.checkRoom(after: root[keyPath: path].count, atMost: limit)
        root[keyPath: path].append(item)
      },
      json: { root in
        let items: [Item] = root[keyPath: path]
        if items.isEmpty, style == .omittedIfEmpty { return nil }
        let elements: [JSONValue] = items.prefix(limit).map { codec.json(toRow($0)) }
        return JSONMember(name, JSONValue.array(elements))
      },
      parse: { (root, object) throws(JSONError) in
        if style != .mandatory, try object.optional(name) == nil { return }
        let elements = try object.array(name)
        guard elements.count <= limit else {
          throw object.mismatch(expected: "at most \(limit) items in \(name)")
        }
        for element in elements {
          if let item = toItem(try codec.parse(element)) { root[keyPath: path].append(item) }
        }
      })
  }

  /// A list of nodes for which nil differs from empty, so the binary format nests it.
  @_semantics("optimize.sil.specialize.generic.never")
  static func optionalNodes(
    _ key: UInt64, _ name: String, _ path: FieldPath<Root, [NodeID]?>
  ) -> EvidenceField<Root> {
    let table: FieldTable<[NodeID]> = EvidenceTable.nodes(name)
    let binary = EvidenceField<Root>.optional(key, name, path, table.codec)
    return EvidenceField<Root>(
      key: key, encode: binary.encode, decode: binary.decode,
      json: { root in
        guard let nodes = root[keyPath: path] else { return nil }
        return table.members(nodes).first
      },
      parse: { (root, object) throws(JSONError) in
        if try object.optional(name) == nil { return }
        root[keyPath: path] = try table.parse(object)
      })
  }
}
