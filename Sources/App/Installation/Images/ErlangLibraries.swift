import Environment
import Hosts

/// The shared libraries that an Erlang's programs load: those that were installed with it, and
/// those that it takes from the machine.
struct ErlangLibraries: Sendable {
  private static let systemLoaderDirectories = ["/lib", "/lib64", "/usr/lib", "/usr/lib64"]

  /// By the name under which they are loaded.
  private(set) var bundled: [String: ELFFile] = [:]
  /// The name of the dynamic loader among them; nil if the programs use the machine's.
  private(set) var loader: String?
  private(set) var requirements = LibraryRequirements()

  /// Only the search paths of `relocatable` files can lead to bundled libraries on a host.
  init(of programs: [ELFFile], relocatable: [ELFFile]) {
    let ownLoader = programs.compactMap { $0.interpreter?.path }.first {
      !Self.systemLoaderDirectories.contains($0.cut(atLast: "/")?.before ?? "")
    }
    if let ownLoader {
      loader = ownLoader.lastPathName
      bundled[ownLoader.lastPathName] = ELFFile(at: ownLoader)
    }
    // A C library works only with its own loader, so a directory of the system is left out.
    let directories = relocatable.flatMap(\.searchDirectories).filter {
      ownLoader != nil || LocalHost().resolvedPath($0 + "/libc.so.6") == nil
    }
    var pending = programs
    var seen = Set(bundled.keys)
    while let file = pending.popLast() {
      if ownLoader == nil { requirements.add(symbolVersions: file.versions) }
      for name in file.libraries where seen.insert(name).inserted {
        if let library = directories.lazy.compactMap({ ELFFile(at: "\($0)/\(name)") }).first {
          bundled[name] = library
          pending.append(library)
        } else if !name.hasPrefix("ld-") {
          requirements.libraries.append(name)
        }
      }
    }
  }
}
