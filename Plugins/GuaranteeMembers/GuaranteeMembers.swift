import Foundation
import PackagePlugin

/// Gives `Guarantee` a static member for each case of `BuiltInGuarantee`, with its documentation,
/// so that a built-in guarantee is declared in one place.
@main struct GuaranteeMembersPlugin: BuildToolPlugin {
  private static let script = #"""
    {
      echo 'extension Guarantee {'
      sed -nE '/^enum BuiltInGuarantee/,/^}/ {
        /^  \/\/\//p
        s/^  case ([A-Za-z0-9]+).*/  public static var \1: Guarantee { Guarantee(.\1) }/p
      }' "$1"
      echo '}'
    } >"$2"
    """#

  func createBuildCommands(context: PluginContext, target: any Target) -> [Command] {
    let input = target.directoryURL.appending(path: "Checking/Guarantee.swift")
    let output = context.pluginWorkDirectoryURL.appending(path: "Guarantee+Members.swift")
    let paths = [input, output].map { $0.path(percentEncoded: false) }
    return [
      .buildCommand(
        displayName: "Listing the built-in guarantees", executable: URL(filePath: "/bin/sh"),
        arguments: ["-ec", Self.script, "sh"] + paths, inputFiles: [input], outputFiles: [output])
    ]
  }
}
