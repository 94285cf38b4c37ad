import Program
package import RunFiles
import Glibc
import Store

/// Lets a command that reads run directories read bundles too.
package enum BundleAccess {
  /// Whether `path` is a regular file with the name or the first bytes of a bundle. A compressed
  /// history is not one.
  package static func isBundle(_ path: String) -> Bool {
    var status = stat()
    guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return false }
    return path.hasSuffix(RunBundle.suffix) || path.hasSuffix(".tgz") || TarArchive.isArchive(path)
  }

  /// `path` itself unless it is a bundle. A bundle is unpacked into a private directory that lasts
  /// until the process exits, and its run directory is returned.
  ///
  /// Throws a `CommandFailure` with exit code 65 if the archive is refused or its files differ from
  /// its manifest. Results and signature are not checked.
  package static func open(_ path: String, accepting formats: [RunManifest.Format] = [.run]) throws
    -> String
  {
    guard isBundle(path) else { return path }
    let scratch = try ScratchSpace.make()
    do {
      return try unpack(path, into: scratch, accepting: formats).path
    } catch {
      ScratchSpace.remove(scratch)
      throw error
    }
  }

  /// Unpacks and checks a bundle in an empty directory.
  static func unpack(
    _ path: String, into scratch: String, accepting formats: [RunManifest.Format] = [.run]
  ) throws
    -> RunDirectory
  {
    let run = try RunBundle.unpack(path, into: scratch)
    let (format, subject): (RunManifest.Format, String) =
      if RunBundle.isNight(run) { (.night, "a night") } else if AssessmentFiles(at: run.path) != nil
      {
        (.assessment, "an assessment")
      } else if Paths.isFile("\(run.path)/\(RunCollection.rehearsalRecord)") {
        (.rehearsal, "a rehearsal")
      } else { (.run, "a run") }
    guard formats.contains(format) else {
      throw CommandFailure(
        ExitStatus.corrupt,
        "\(path): a bundle of \(subject), not of a run; extract it with tar and name one of its "
          + "runs"
      )
    }
    let problem: String?
    do {
      problem = try RunManifest(in: run, format: format)?.differences(
        in: run, isBundle: true
      ).first?.description
    } catch {
      problem = "\(error)"
    }
    guard let problem else { return run }
    throw CommandFailure(
      ExitStatus.corrupt, "\(path): \(problem); stoat verify lists all differences")
  }
}
