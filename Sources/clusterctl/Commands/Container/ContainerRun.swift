import APIClient
import DockerAPI
import Glibc
import HTTP
import Platform

/// Creates a container and runs its program.
enum ContainerRun: Command {
    static let syntax = Syntax(
        path: ["run"], summary: "Run a command in a new container on this node",
        positionals: [.init("IMAGE", "Container image")],
        options: ContainerOptions.all + [
            .flag("detach", short: "d", "Print the container ID and leave the container running"),
            .flag("no-sig-proxy", "Do not forward signals to the process"),
        ], trailing: "COMMAND ARG...", passesOn: true,
        notes: [
            "The exit status is that of the program. It is 125 if the container could not be created, 126 if the program "
                + "cannot be executed and 127 if it does not exist."
        ],
        examples: [
            .init("clusterctl run -it --rm debian bash", "Open a shell in a new container, and remove it afterwards"),
            .init("clusterctl run -d --name web -p 8080:80 web:1", "Start a web server in the background"),
        ])
    static let endsAsProgram = true

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let isDetached = arguments.flag("detach")
        let keys = try DetachKeys.option(arguments.value("detach-keys"))
        if arguments.flag("tty"), arguments.flag("interactive"), !isDetached, !session.input.isTerminal {
            throw Failure("the input device is not a TTY", hint: "Leave out -t to use piped input.")
        }
        let image = arguments.positionals[0]
        if ProjectStack.hasService(image), let stack = ProjectStack.ofDirectory {
            session.console.warn(
                "Note: this runs the image \(image). For the service, run 'clusterctl stack run \(stack) \(image) COMMAND'."
            )
        }
        let id = try await ContainerCreate.create(arguments, in: session, isDetached: isDetached)
        if isDetached {
            try await start(id, in: session)
            return session.console.line(id)
        }
        let program = AttachedProgram(session: session, id: id, hasTerminal: arguments.flag("tty"), keys: keys)
        let status = try await program.run(
            reads: arguments.flag("interactive"), streams: arguments.values("attach"),
            passesSignals: !arguments.flag("no-sig-proxy"), removesItself: arguments.flag("rm"))
        if status != 0 { throw ProgramExit(status: status) }
    }

    /// Starts a container; what keeps its program from running becomes the exit status that shells use.
    static func start(_ id: String, in session: Session) async throws {
        do {
            try await session.engine.call(.post, ["containers", id, "start"])
        } catch let error as EngineError {
            let status =
                switch error.reason {
                case .programNotFound: Failure.Exit.notFound
                case .programNotExecutable: Failure.Exit.notExecutable
                default: Failure.Exit.notRun
                }
            throw Failure(error.plainMessage, exitStatus: status)
        }
    }
}
