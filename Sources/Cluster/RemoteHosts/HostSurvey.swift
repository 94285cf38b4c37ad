import Environment

/// What a host says of itself before anything is put on it.
package struct HostSurvey: Hashable, Sendable {
  /// E.g. `Linux x86_64`.
  package var machine: String
  /// The user there.
  package var user: String
  /// What no two directories have in common that are not the same: the kernel's boot id, and the
  /// numbers of the file system and the directory.
  package var place: String
  /// The directory of the host's runs, absolute and with all links followed.
  package var directory: String
  /// The address at which its sshd was reached, as the host sees it; empty if it does not say.
  package var address: String
  /// Whether it has the program already.
  var hasProgram: Bool
}

extension HostSurvey {
  /// What each line of the answer begins with: shells print other things as well.
  private static let mark = "stoat-host:"

  /// The script for /bin/sh that makes `directory`, which may be nil for the usual one, and tells
  /// of the host. Whether it has the program with this digest is told by that of what is there.
  static func script(directory: String?, digest: String) -> String {
    let usual = #"/var/tmp/stoat-$(id -u)"#
    return """
      export LC_ALL=C
      say() { printf '\(mark)%s=%s\\n' "$1" "$2"; }
      say machine "$(uname -sm)"
      say user "$(id -un)"
      say connection "$SSH_CONNECTION"
      directory="\(directory ?? usual)"
      (umask 077 && mkdir -p "$directory/bin") || exit 3
      [ -O "$directory" ] || { echo "$directory belongs to somebody else" >&2; exit 3; }
      cd "$directory" || exit 3
      say directory "$(pwd -P)"
      say place "$(cat /proc/sys/kernel/random/boot_id) $(stat -c '%d:%i' .)"
      say digest "$(sha256sum < "bin/stoat-node-\(digest)" 2>/dev/null)"
      say end .

      """
  }

  /// Reads the answer; nil if it is not whole.
  init?(_ output: String, digest: String) {
    var said: [String: String] = [:]
    for line in output.textLines {
      // A shell that sets the terminal's title prints no newline after it.
      guard let start = line.firstRange(of: Self.mark)?.upperBound,
        let pair = String(line[start...]).cut(atFirst: "=")
      else { continue }
      said[pair.before] = pair.after
    }
    guard said["end"] != nil, let machine = said["machine"], let user = said["user"],
      let place = said["place"], let directory = said["directory"], directory.hasBytePrefix("/")
    else { return nil }
    self.machine = machine
    self.user = user
    self.place = place
    self.directory = directory
    // Address and port of the client, then of the server.
    let connection = said["connection"]?.fields(separatedBy: " ") ?? []
    address = connection.count == 4 ? connection[2] : ""
    hasProgram = said["digest"]?.hasPrefix(digest) ?? false
  }

  /// Where the program with this digest lies.
  func program(_ digest: String) -> String { "\(directory)/bin/stoat-node-\(digest)" }

  /// The machines on which the program of this one runs.
  static var own: String {
    #if arch(x86_64)
      "Linux x86_64"
    #elseif arch(arm64)
      "Linux aarch64"
    #else
      "Linux"
    #endif
  }
}
