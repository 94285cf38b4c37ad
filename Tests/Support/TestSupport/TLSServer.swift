import Environment
import Glibc
import Harness
import Hosts
import Sockets
package import SystemControl

/// A port that speaks TLS in front of one that does not, as `socat` makes it, with a certificate
/// for `localhost`.
package struct TLSServer {
  /// Where it listens on 127.0.0.1.
  package let port: Int
  /// The PEM file with the certificate of whoever vouches for it.
  package let authority: String
  private let process: ProcessIdentity

  /// Starts one before `target`, with keys of its own.
  package static func start(
    before target: Endpoint, in scratch: ScratchDirectory
  ) async throws -> TLSServer {
    let (authority, key) = (scratch.file("ca.pem"), scratch.file("ca.key"))
    let (certificate, ownKey) = (scratch.file("server.pem"), scratch.file("server.key"))
    let request = scratch.file("server.csr")
    let names = try scratch.write("names", "subjectAltName=DNS:localhost\n")
    let new = ["req", "-newkey", "rsa:2048", "-nodes"]
    for arguments in [
      new + ["-x509", "-days", "2", "-subj", "/CN=Test CA", "-keyout", key, "-out", authority],
      new + ["-subj", "/CN=localhost", "-keyout", ownKey, "-out", request],
      [
        "x509", "-req", "-days", "2", "-in", request, "-CA", authority, "-CAkey", key,
        "-CAcreateserial", "-extfile", names, "-out", certificate,
      ],
    ] {
      let result = try await LocalHost().run(
        Command("/usr/bin/openssl", arguments), timeout: .seconds(30))
      guard result.succeeded else { throw SystemFailure(.failed, "openssl: \(result.errors)") }
    }
    // A port that was free a moment ago.
    let (descriptor, free) = try TCPSocket.listen(at: .loopback(port: 0))
    TCPSocket.reset(descriptor)
    let process = try LocalHost().spawn(
      Daemon(
        "/usr/bin/socat",
        [
          "OPENSSL-LISTEN:\(free.port),bind=127.0.0.1,reuseaddr,fork,verify=0,"
            + "cert=\(certificate),key=\(ownKey)",
          "TCP:\(target.host):\(target.port)",
        ], environment: [:], workingDirectory: "/", output: scratch.file("socat.log")))
    let server = TLSServer(port: Int(free.port), authority: authority, process: process)
    guard await eventually({ LocalHost().listener(at: "127.0.0.1", port: server.port) != nil })
    else {
      server.stop()
      throw SystemFailure(.timedOut, "socat does not listen on port \(server.port)")
    }
    return server
  }

  /// Ends it.
  package func stop() { _ = LocalHost().signal(process, SIGTERM) }
}
