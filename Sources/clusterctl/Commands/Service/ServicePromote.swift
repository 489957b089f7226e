import APIClient
import HTTP
import Model

/// Goes on with an update that waits after its canaries.
enum ServicePromote: Command {
    static let syntax = Syntax(
        path: ["service", "promote"], summary: "Update the other tasks after the canaries of a new version",
        positionals: [.init("SERVICE", "Service name, ID or ID prefix")], options: ConvergenceWait.options,
        notes: [
            "An update with '--canary N' replaces N tasks and waits. If some of them do not run, this command changes nothing."
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let name = arguments.positionals[0]
        let service = try await session.engine.fetch(Service.self, ["services", name])
        // Who promotes has seen this version, and no later one.
        try await session.engine.call(
            .post, ["cluster", "services", service.id, "promote"], query: [("version", "\(service.version.index)")])
        session.console.line("\(name) promoted")
        try await ConvergenceWait.run(service.id, arguments, in: session)
    }
}
