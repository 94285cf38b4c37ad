import CScripts
import Environment

/// An Erlang module of the folder Assets. Its source is in each node's home directory, and the node
/// compiles it with its own Erlang when it is first used.
package struct NodeModule: Sendable {
  static let trace = NodeModule(name: "stoat_trace", source: String(cString: stoat_trace_module()))
  static let raft = NodeModule(name: "stoat_raft", source: String(cString: stoat_raft_module()))
  static let log = NodeModule(name: "stoat_log", source: String(cString: stoat_log_module()))
  package static let failpoint = NodeModule(
    name: "stoat_failpoint", source: String(cString: stoat_failpoint_module()))
  static let state = NodeModule(name: "stoat_state", source: String(cString: stoat_state_module()))

  package let name: String
  package let source: String

  package var fileName: String { name + ".erl" }

  /// A function with one clause as a fun, which a node evaluates without compiling the module.
  func function(named name: String) -> String {
    guard let start = source.firstRange(of: "\n\(name)("),
      let end = source[start.upperBound...].firstRange(of: ".\n\n")
    else { preconditionFailure("\(fileName) has no function \(name)") }
    return "(fun(\(source[start.upperBound..<end.lowerBound]) end)"
  }

  /// An expression that loads it, unless it is loaded. It has no single quotes.
  var loading: String {
    """
    erlang:module_loaded(\(name)) orelse (fun(Home) -> Path = Home ++ "/\(name)", \
    filelib:is_file(Path ++ ".beam") orelse compile:file(Path, [{outdir, Home}, deterministic]), \
    code:load_abs(Path) end)(os:getenv("HOME"))
    """
  }
}
