/// Keeps a large value on the heap, with copy-on-write.
///
/// The compiler emits code that copies a struct field by field into each file that uses it, and
/// again for each type that contains it. Boxing the large parts of widely used types keeps that
/// code, and the time to compile it, small.
@propertyWrapper package struct Boxed<Value> {
  /// Exactly one element.
  private var storage: [Value]

  package init(wrappedValue: Value) {
    storage = [wrappedValue]
  }

  package var wrappedValue: Value {
    get { storage[0] }
    _modify { yield &storage[0] }
  }
}

extension Boxed: Sendable where Value: Sendable {}
extension Boxed: Equatable where Value: Equatable {}
extension Boxed: Hashable where Value: Hashable {}
