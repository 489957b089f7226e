import Curl
public import Platform

/// What ordering certificates needs from outside the cluster.
public struct ACMEEnvironment: Sendable {
    /// Sends a request; the second argument holds further roots to trust, in PEM.
    typealias Send = @Sendable (TransferRequest, _ roots: String?) async throws -> TransferResponse

    var send: Send
    /// Runs a program with an input, and throws if it fails.
    var run: @Sendable (_ program: String, _ arguments: [String], _ input: String) async throws -> Void
    /// The addresses of a host name; none if it has none, or no name server answers.
    public var lookUp: @Sendable (String) async -> [String]

    /// The target of the CNAME record of a name; nil if it has none, or `dig` is missing.
    var aliasTarget: @Sendable (String) async -> String?

    private static let programLimit: Duration = .seconds(600)

    /// The real network and real programs.
    ///
    /// - Parameters:
    ///   - proxy: the URL of the HTTP proxy that leads to the directory; empty for none.
    ///   - withoutProxy: hosts that are reached directly, with commas between them.
    public init(proxy: PrivateURL, withoutProxy: String, loop: EventLoop) {
        let pool = TransferPool()
        send = { request, roots in
            var settings = TransferSettings()
            (settings.proxy, settings.withoutProxy, settings.authorities) = (
                proxy, withoutProxy, Array((roots ?? "").utf8)
            )
            return try await pool.send(request, settings)
        }
        run = { program, arguments, input in
            var command = ChildProcess.Command(program, arguments)
            command.isSessionLeader = true
            let output = try await ChildProcess.run(
                command, input: Array(input.utf8), timeout: Self.programLimit, outputLimit: 4096, loop: loop)
            guard output.status.isSuccess else {
                throw ACMEError(
                    "\(program) failed with \(output.status): \((output.stderrText + output.stdoutText).trimmed)")
            }
        }
        aliasTarget = { name in
            let command = ChildProcess.Command(
                "dig", ["-r", "+short", "+time=3", "+tries=2", "-t", "CNAME", "-q", name])
            let output = try? await ChildProcess.run(command, timeout: Self.programLimit, outputLimit: 4096, loop: loop)
            return output?.status.isSuccess == true ? output?.stdoutText.trimmed.lines.last.map(String.init) : nil
        }
        lookUp = { host in Set(((try? await HostLookup.addresses(of: host, port: 80)) ?? []).map(\.hostText)).sorted() }
    }
}
