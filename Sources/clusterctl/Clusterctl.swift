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
                let (session, connection) = try connect(
                    for: command, arguments, environment: environment, console: console, input: input)
                do {
                    let resolved = try await ServiceArguments.resolving(arguments, for: command.syntax, session)
                    try await command.run(resolved, in: session)
                    if command.changesManagers { await connection.updateManagers() }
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

    private static func connect(
        for command: any Command.Type, _ arguments: Arguments, environment: [String: String], console: Console,
        input: Input?
    ) throws -> (Session, DaemonConnection) {
        // The commands that repair contexts must not need a good one.
        let destination =
            arguments.path.first == "context"
                || [UserLogin.syntax.path, UserCredential.syntax.path].contains(arguments.path)
            ? Destination(host: Endpoint.defaultHost) : try Destination.resolve(arguments, environment)
        let format = try OutputFormat(arguments.value("format"))
        let loop = try EventLoop(name: "clusterctl")
        let input = input ?? .standard(loop)
        let connection = try DaemonConnection(
            to: destination, scope: CommandScope(of: arguments), acceptsOldDaemon: command.acceptsOldDaemon,
            environment: environment, console: console,
            isInteractive: input.isTerminal, loop: loop)
        let session = Session(
            endpoint: connection.endpoint, engine: connection.engine, upgrader: connection.upgrade,
            forward: connection.forward, console: console, input: input, format: format, host: arguments.value("host"),
            environment: environment, time: loop.time)
        return (session, connection)
    }
}
