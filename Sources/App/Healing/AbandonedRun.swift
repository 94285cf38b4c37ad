import Planning
import Program
import Hosts
import RemoteHosts
import Store

/// A run or shared cluster whose controller has ended.
package enum AbandonedRun {
  /// Reverts what the undo journal in this absolute directory records. `onHosts`, it also cleans up
  /// the hosts that its spec names. Returns what could not be undone.
  package static func heal(_ path: String, onHosts: Bool = true) async -> [String] {
    let directory = RunDirectory(existing: path)
    let hosts: [any Host] = [HostsAtHand.controller]
    var problems: [String] = []
    var lines: [String] = []
    do {
      lines = try JournalFile.read(directory.undo).lines
      // An undo is journaled before its change is made.
      if lines.isEmpty { return [] }
    } catch {
      problems.append("\(error)")
    }
    do {
      if onHosts { problems += try await RunSpec(in: directory)?.system.hosts?.cleanUp() ?? [] }
    } catch {
      problems.append(CommandFailure(error).message)
    }
    let journal = Healer(lines: lines, path: directory.undo, hosts: hosts)
    problems += journal.problems
    problems += await journal.heal().left
    if !Healer.namesMark(lines, path: directory.undo) {
      let search = await Healer(without: directory.undo, directory: path, on: hosts)
      problems += await search.heal().left
    }
    return problems
  }
}
