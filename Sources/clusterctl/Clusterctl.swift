import APIClient
import Dashboard
import Glibc
import HTTP
import Importers
import Model
import Platform

/// The command line: finds the command, runs it, turns errors into words and an exit status.
@main
enum Clusterctl {
    static func main() async {
        var environment: [String: String] = [:]
        for name in [
            "CLUSTER_HOST", "CLUSTER_CONTEXT", "CLUSTER_CERT_PATH", "CLUSTER_TOKEN", "HOME", "XDG_CONFIG_HOME",
            "DOCKER_CONFIG", BackupPassphrase.variable, "BROWSER", "DISPLAY", "WAYLAND_DISPLAY",
            PageFiles.folderVariable,
        ] + ConsulServer.variables {
            environment[name] = getenv(name).map { String(cString: $0) }
        }
        let words: [String]
        do { words = try ProgramArguments.read() } catch {
            Console.standard().warn("clusterctl: \(error)")
            exitProcess(Failure.Exit.usage)
        }
        exitProcess(await run(words, environment: environment, console: .standard()))
    }

    /// Runs one command line and returns its exit status: 0 done, 1 failed, 64 not understood, 69 no daemon reached.
    ///
    /// A command that runs a program in a container ends with its status, or with 125 where it did not run.
    ///
    /// - Parameter input: nil for this process's own.
    static func run(
        _ words: [String], environment: [String: String], console: Console, input: Input? = nil
    ) async -> Int32 {
        var endsAsProgram = false
        do {
            switch try CommandTree.resolve(words) {
            case .help(let text): console.write(text)
            case .run(let command, let rest):
                endsAsProgram = command.endsAsProgram
                let arguments = try ArgumentParser.parse(rest, for: command.syntax)
                guard !arguments.flag("help") else {
                    console.write(HelpText.command(command.syntax))
                    return 0
                }
                let session = try session(arguments, environment: environment, console: console, input: input)
                do {
                    try await command.run(arguments, in: session)
                } catch let error as EngineError {
                    let failure = await Advice.failure(for: error, session: session)
                    throw await MistakenName.explaining(failure, of: command.syntax.path, session)
                } catch let failure as Failure {
                    throw await MistakenName.explaining(failure, of: command.syntax.path, session)
                } catch let error as UsageError where error.path.isEmpty {
                    throw UsageError(error.message, path: command.syntax.path)
                }
            }
            return 0
        } catch let end as ProgramExit {
            return end.status
        } catch {
            // Words of other users come back in errors.
            console.warn("clusterctl: \(Terminal.harmlessLines("\(error)"))")
            let status =
                (error as? Failure)?.exitStatus ?? (error is UsageError ? Failure.Exit.usage : Failure.Exit.failed)
            return endsAsProgram && status < Failure.Exit.notRun ? Failure.Exit.notRun : status
        }
    }

    private static func session(
        _ arguments: Arguments, environment: [String: String], console: Console, input: Input?
    ) throws -> Session {
        // The commands that repair contexts must not need a good one.
        let destination =
            arguments.path.first == "context"
                || [UserLogin.syntax.path, UserCredential.syntax.path].contains(arguments.path)
            ? Destination(host: Endpoint.defaultHost) : try Destination.resolve(arguments, environment)
        let endpoint = try Endpoint(destination.host)
        let format = try OutputFormat(arguments.value("format"))
        let loop = try EventLoop(name: "clusterctl")
        let client = try endpoint.client(destination.tls, loop)
        let isSecured = endpoint.isWeb || destination.tls != nil
        let token =
            isSecured ? environment["CLUSTER_TOKEN"].flatMap { $0.isEmpty ? nil : $0 } ?? destination.token : nil
        let engine = EngineClient(endpoint: endpoint, isSecured: isSecured, token: token) {
            try await client.send($0)
        }
        let upgrader: Session.Upgrader = { try await client.upgrade(endpoint.isWeb ? $0.withBodyInHeader() : $0) }
        return Session(
            endpoint: endpoint, engine: engine, upgrader: upgrader,
            forward: { try await forward($0, to: client, upgrader, token: token) }, console: console,
            input: input ?? .standard(loop), format: format,
            host: arguments.value("host"), environment: environment)
    }

    private static func forward(
        _ request: HTTPRequest, to client: HTTPClient, _ upgrader: Session.Upgrader, token: String?
    ) async throws
        -> HTTPResponse
    {
        var request = request
        if let token, !token.isEmpty { request.headers["Authorization"] = "Bearer \(token)" }
        guard request.upgradeProtocol != nil else { return try await client.send(request) }
        let upgrade = try await upgrader(request)
        guard let stream = upgrade.stream else { return upgrade.response }
        return .hijack(request) { await HTTPProxy.splice($0, stream) }
    }
}
