import APIClient
import Platform

/// Tries the way from a task to a service, and names the first step that fails.
enum NetworkTest: Command {
    static let syntax = Syntax(
        path: ["network", "test"], summary: "Test a connection from a task, and explain why it fails",
        positionals: [
            .init("FROM", "A service, a task such as web.1, or a container"),
            .init("TO[:PORT]", "A name or an address as FROM uses it, with a TCP port"),
        ],
        notes: [
            "It checks the name, the common network, the policies, the path between the nodes, large packets, and whether the "
                + "program listens. The exit status is 1 if a step fails.",
            "It needs permission to run commands in FROM, but no tools in its image. Without PORT, it uses a port on which TO listens.",
        ],
        examples: [
            .init("clusterctl network test shop_web db:5432", "Find out why the shop does not reach its database")
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let (host, text) = arguments.positionals[1].cut(byte: ":")
        let port = text.flatMap { UInt16($0) }
        guard !host.isEmpty, text == nil || port ?? 0 > 0 else {
            throw arguments.usage("TO must be a name or an IPv4 address, with a TCP port if any: db:5432")
        }
        let name = arguments.positionals[0]
        let test = try await ConnectionTest(from: name, await session.containerForConnections(name), session)
        try await test.run(to: String(host), port: port)
    }
}
