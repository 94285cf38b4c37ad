import Glibc

/// The error with which a request fails.
struct Errno: Error {
  let code: Int32

  init(_ code: Int32) { self.code = code }
}

/// The result of a system call, unless it reports a failure.
@discardableResult
func checked<Value: SignedInteger>(_ result: Value) throws(Errno) -> Value {
  guard result >= 0 else { throw Errno(errno) }
  return result
}
