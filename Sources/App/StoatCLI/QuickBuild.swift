/// The unoptimised program that the demo builds. It is never installed or packaged.
enum QuickBuild {
  /// Warns a user of the quick build that `command` is much faster in the optimised one.
  static func warn(about command: String) {
    #if QUICK_BUILD
      Terminal.complain(
        "warning: this is the quick build, which is not optimised, so \(command) is many times "
          + "slower; run make build, and use .build/release/stoat")
    #endif
  }
}
