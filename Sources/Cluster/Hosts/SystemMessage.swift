import Glibc

/// What the C library says about `code`, for messages.
package func systemMessage(_ code: Int32 = errno) -> String {
  String(cString: strerror(code))
}
