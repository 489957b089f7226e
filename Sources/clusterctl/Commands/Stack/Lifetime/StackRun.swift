import APIClient
import DockerAPI
import HTTP
import Model
import Platform
import Stacks

/// Runs a one-time command with the settings of a service.
///
/// The command is a service with one task, so the managers place it where its volumes are. They hold the task until this client has
/// attached to its container.
enum StackRun: Command {
    static let syntax = Syntax(
        path: ["stack", "run"],
        summary: "Run a one-time command with the image, settings, secrets and volumes of a service",
        positionals: [.init("STACK", "Name of the stack"), .init("SERVICE", "Service name in the Compose files")],
        options: [
            .flag("no-tty", short: "T", "Do not allocate a terminal (TTY)"),
            .repeated(
                "env", short: "e", "KEY[=VALUE]", "Environment variable. Without VALUE it is taken from this shell"),
            .value("entrypoint", "PROGRAM", "Program to run instead of the image's entry point"),
            .value("user", short: "u", "USER[:GROUP]", "User to run as, by name or ID"),
            .value("workdir", short: "w", "PATH", "Working directory in the container"),
            .value("timeout", "DURATION", "How long to wait for a node to prepare the container (default 5m)"),
            .flag("build", "Build the image of a service that is not deployed, even if the image exists"),
            .flag("rm", "Accepted for compatibility with Compose: the container is always removed"),
            ProjectFiles.option,
        ] + StackFileArguments.options, trailing: "COMMAND ARG...", passesOn: true,
        notes: [
            "The command runs in a new container, without the ports, routes, names and health check of the service. It reads standard "
                + "input, and gets a terminal if this command has one.",
            "A service that is not deployed, such as one in a profile, is read from the Compose files.",
            "The exit status is that of the command. It is 125 if the command could not be started.",
        ],
        examples: [
            .init("clusterctl stack run shop app -- ./manage.py migrate", "Run a migration"),
            .init("clusterctl stack run shop app -- ./import.py < orders.csv", "Send a file to a command"),
        ])
    static let endsAsProgram = true

    private static let interval: Duration = .milliseconds(30)

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let hasTerminal = session.input.isTerminal && session.console.width != nil && !arguments.flag("no-tty")
        var spec = try await service(arguments, session).forOneTimeCommand(
            suffix: String(Identifier.random().prefix(6)))
        try spec.taskTemplate.containerSpec?.setCommand(arguments, hasTerminal: hasTerminal)
        try await execute(spec, hasTerminal: hasTerminal, timeout: ConvergenceWait.timeout(arguments), session)
    }

    /// Creates the service of a one-time command, runs it with the session's input and output, and removes it.
    ///
    /// - Parameter timeout: for preparing the container; nil for the default.
    /// - Throws: `ProgramExit` if the command fails.
    static func execute(_ spec: ServiceSpec, hasTerminal: Bool, timeout: Duration?, _ session: Session) async throws {
        let deadline = session.time.monotonic + (timeout ?? ConvergenceWatch.defaultTimeout)
        let id = try await session.engine.fetch(
            Created.self, ["services", "create"], method: .post, json: spec, headers: await spec.imageLogin(session)
        ).id
        let status: Int32
        do {
            status = try await attach(to: id, hasTerminal: hasTerminal, until: deadline, session)
        } catch let failure as Failure where failure.exitStatus == Failure.Exit.unreachable {
            // The command may be running, and the managers remove the service after its end.
            throw failure
        } catch let error as HTTPError {
            throw Failure(
                "the connection was lost, and the command may still be running: \(error.message)",
                hint: "Run 'clusterctl service logs \(spec.name ?? id)' to see its output.")
        } catch {
            _ = try? await session.engine.call(.delete, ["services", id])
            throw error
        }
        _ = try? await session.engine.call(.delete, ["services", id])
        if status != 0 { throw ProgramExit(status: status) }
    }

    /// The settings of the service, from the cluster or else from the Compose files.
    private static func service(_ arguments: Arguments, _ session: Session) async throws -> ServiceSpec {
        let (stack, key) = (arguments.positionals[0], arguments.positionals[1])
        do { return try await StackServiceNames.choose([key], of: stack, session)[0].spec } catch let missing as Failure
        {
            let present = try await session.engine.services(inStack: stack)
            // Standard output belongs to the command.
            var session = session
            session.console = session.console.besideResult
            guard arguments.flag("compose-file") || PushedProject.composeFiles.contains(where: Files.exists),
                let spec = try await UndeployedService.prepare(key, beside: present, arguments, session)
            else { throw missing }
            return spec
        }
    }

    private static func attach(
        to id: String, hasTerminal: Bool, until deadline: Duration, _ session: Session
    ) async throws -> Int32 {
        let prepared = try await task(of: id, reaching: .ready, until: deadline, session)
        guard prepared.status.state == .ready, let container = prepared.status.containerStatus?.containerID else {
            throw Failure(Terminal.harmless(prepared.trouble))
        }
        let program = AttachedProgram(session: session, id: container, hasTerminal: hasTerminal, keys: .none)
        return try await program.run(reads: true, streams: [], passesSignals: true, removesItself: false) {
            try await Retry.outOfSequence {
                let service = try await session.engine.fetch(Service.self, ["services", id])
                var spec = service.spec
                spec.labels?[Label.command.name] = "started"
                _ = try await session.engine.update(service, to: spec, query: [], headers: HTTPHeaders())
            }
            let started = try await task(of: id, reaching: .running, until: deadline, session)
            // The status of a program that has run comes from its container.
            if started.status.state > .complete, ![.exited, .outOfMemory].contains(started.status.reason) {
                throw Failure(Terminal.harmless(started.trouble))
            }
        }
    }

    /// Waits until the only task of a service has come this far.
    private static func task(
        of id: String, reaching state: TaskState, until deadline: Duration, _ session: Session
    ) async throws -> ClusterTask {
        var reason = ""
        var task: ClusterTask?
        let isReached = try await session.wait(every: interval, within: deadline - session.time.monotonic) {
            task = try await session.engine.fetch(
                [ClusterTask].self, ["tasks"], query: [EngineClient.filters(["service": [id]])]
            ).first
            if let task, task.status.state >= state { return true }
            if let trouble = task?.status.error, task?.status.state == .pending, !trouble.isEmpty, trouble != reason {
                session.console.warn(Terminal.harmless("waiting: \(trouble)"))
            }
            reason = task?.trouble ?? ""
            return false
        }
        if isReached, let task { return task }
        throw Failure("the command did not start in time" + (reason.isEmpty ? "" : ": \(Terminal.harmless(reason))"))
    }
}
