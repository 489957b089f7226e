import APIClient
import DockerAPI
import HTTP
import Platform

/// Connects standard input and output to the daemon's socket. It is the remote end of `--host ssh://`.
enum SystemDialStdio: Command {
    static let syntax = Syntax(
        path: ["system", "dial-stdio"], summary: "Connect standard input and output to the daemon, for --host ssh://")

    static func run(_ arguments: Arguments, in session: Session) async throws {
        // A context of the remote user must not lead on to another host.
        let endpoint =
            arguments.value("host") != nil || session.environment["CLUSTER_HOST"] != nil
            ? session.endpoint : try Endpoint(Endpoint.defaultHost)
        guard case .socket(let address) = endpoint.way, !endpoint.isRemote else {
            throw arguments.usage("the host must be a socket of this machine")
        }
        let stream: SocketStream
        do {
            stream = try await HTTPClient.connect(
                to: address, loop: try EventLoop(name: "dial"), limits: HTTPClientLimits())
        } catch {
            // The user reads this on another machine.
            var failure = endpoint.unreachable(error, .get, isSecured: false)
            let host = HostName.current
            failure.message = "on \(host): \(failure.message)"
            throw failure
        }
        _ = try await ContainerStream(stream: stream, isFramed: false).run(
            session.input, keys: .none, to: session.console)
    }
}
