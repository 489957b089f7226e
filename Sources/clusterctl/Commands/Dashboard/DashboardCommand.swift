import APIClient
import Dashboard
import Glibc
import HTTP
import Platform

/// Serves the dashboard on loopback, and forwards its requests over this command's own connection.
enum DashboardCommand: Command {
    static let syntax = Syntax(
        path: ["dashboard"], summary: "Open the dashboard in a browser",
        options: [
            .value("port", "PORT", "Port on 127.0.0.1; 0 for any (default \(defaultPort), or any if that is taken)"),
            .flag("no-browser", "Only print the link"),
        ],
        notes: [
            "The dashboard is served on this machine until the command exits, and has the permissions of the command's connection.",
            "A link logs one browser in for 12 hours, and is valid for a minute. Press Enter for a new one.",
            "The dashboard is opened with $BROWSER, or with xdg-open on a desktop.",
        ],
        examples: [
            .init("clusterctl --host ssh://admin@host1 dashboard", "Open the dashboard of a remote cluster through ssh")
        ])

    private static let defaultPort: UInt16 = 9470

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let port = try arguments.integer("port", in: 0...Int(UInt16.max)).map(UInt16.init)
        // A daemon that is not reached is better explained here than on the page.
        try await session.engine.call(.get, ["_ping"])
        let time = SystemTime()
        let sessions = LinkSessions(time: time, api: session.forward)
        let site = DashboardSite(
            sessions: sessions, files: PageFiles(folder: session.environment[PageFiles.folderVariable]), time: time)
        let server = HTTPServer(loop: try EventLoop(name: "dashboard")) { await site.respond(to: $0) }
        let address = try listen(server, on: port)
        let link = { @Sendable in "http://\(address)/#code=\(sessions.makeCode())" }
        session.console.line(link())
        session.console.warn("The link works once, for a minute. Press Enter for a new one, and Ctrl-C to stop.")
        // Both end with the process: a browser may run for long, and a read of the input cannot be cancelled.
        if !arguments.flag("no-browser") { Task { await Browser.open(link(), in: session) } }
        Task { try? await printLinks(link, in: session) }
        _ = try await session.input.signal([SIGINT, SIGTERM])
        await server.shutdown(within: .seconds(1))
    }

    private static func listen(_ server: HTTPServer, on port: UInt16?) throws -> SocketAddress {
        let loopback = SocketAddress.ipv4(IPv4Address(127, 0, 0, 1), port ?? defaultPort)
        do { return try server.listen(on: loopback) } catch let error as SystemError {
            if port == nil, error.errno == EADDRINUSE { return try server.listen(on: loopback.withPort(0)) }
            throw Failure("cannot listen on \(loopback): \(error.reason)", hint: "Choose another port with --port.")
        }
    }

    /// Prints a link for each line of input.
    private static func printLinks(_ link: () -> String, in session: Session) async throws {
        // In the background of a shell, the read then fails instead of stopping the process.
        if session.input.isTerminal { signal(SIGTTIN, SIG_IGN) }
        for try await piece in session.input.pieces where piece.contains(UInt8(ascii: "\n")) {
            session.console.line(link())
        }
    }
}
